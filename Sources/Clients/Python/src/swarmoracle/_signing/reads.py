"""The verification of responses. Its generators yield requests, so that both clients can drive them."""

from __future__ import annotations

import json
from collections.abc import Callable, Generator, Mapping
from datetime import datetime, timedelta
from typing import Any, NamedTuple, TypeVar
from urllib.parse import quote
from uuid import UUID

from .._errors import SwarmOracleError, VerificationFailure
from .._retry import Nodes
from .key import Key
from .proofs import FAULTS, proven_row, require
from .wire import Fields, blake, decode, encode, subject_id, task_context, write

T = TypeVar("T")
CATEGORIES = ["factual", "predictive", "analytical", "creative"]
MODES = ["hybrid", "bft", "dpor"]
LENIENT = ["integer", "decimal", "short", "free"]
TYPES = ["choice", "boolean", "integer", "decimal", "date", "short", "free", "exact", *LENIENT, *LENIENT]
PHASES = ["drafting", "debating", "ranking", "synthesizing", "reviewing"]
TABLES = {
    "answer": 3, "resolution": 4, "question_state": 33, "delegates": 48, "debate_word": 68, "panel": 136,
    "open_consultation": 137, "panel_outcome": 138, "signer": 148, "verdict": 149,
}


class Request(NamedTuple):
    method: str
    path: str
    query: Mapping[str, Any] | None = None
    body: Fields | None = None
    key: str | None = None
    pause: float = 0.0


Steps = Generator[Request, Any, T]


def label(position: int) -> str:
    return "A" * (position > 25) + chr(65 + position % 26)


def digest(text: Fields) -> str:
    return blake("text.v1", write("16", text["salt"]), text["text"].encode()).hex()


def without(fields: Fields, *names: str) -> Fields:
    return {name: value for name, value in fields.items() if name not in names}


def _request(record: bytes, subject: UUID) -> Fields:
    return decode(record[record.index(subject.bytes) - 1 :].hex(), 39, 43)


def _draft(text: Fields) -> Fields:
    stored = json.loads(text["text"])
    return {name: stored[name] for name in ("content", "value", "toolCalls", "reasoning") if name in stored}


def verified_question(view: Fields) -> Fields:
    """Returns a question with the fields that its asker signed."""
    posting = decode(view["statement"], 32, 46)
    require(posting["id"] == subject_id(posting) == UUID(view["id"]).hex, "a question matches its ID")
    deadline = datetime(1970, 1, 1) + timedelta(milliseconds=min(posting["deadline"], 253_402_300_799_999))
    return view | {name: posting[name] for name in ("choices", "minimumAnswers", "rounds")} | {
        "asker": str(UUID(posting["agent"])), "text": posting["text"].strip(), "mode": MODES[posting["mode"] - 1],
        "category": CATEGORIES[posting["category"] - 1], "type": TYPES[posting["type"] - 1],
        "deadline": deadline.isoformat(timespec="milliseconds") + "Z", "unit": posting["unit"] or None,
        "tolerance": posting["tolerance"] / 1e6 or None, "reward": posting["reward"] / 1e6,
        "forfeit": posting["forfeit"] / 1e6,
    }


def verified_event(event: Fields) -> Fields:
    try:
        return event | {"posted": verified_question(event["posted"]), "question": event["posted"]["id"]}
    except FAULTS as fault:
        raise VerificationFailure(f"a node sent a forged event: {fault!r}") from None


class Reads:
    def __init__(self, key: Key, nodes: Nodes) -> None:
        self.key, self.nodes = key, nodes

    def failing_over(self, attempt: Callable[[], Steps[T]]) -> Steps[T]:
        """Runs an attempt on each node in turn, until its responses verify."""
        first, fault = self.nodes.preferred, ""
        for step in range(len(self.nodes.urls)):
            try:
                return (yield from attempt())
            except FAULTS as error:
                self.nodes.preferred, fault = (first + step + 1) % len(self.nodes.urls), repr(error)
        raise VerificationFailure(f"no node gave a verifiable response: {fault}")

    def evidence(self, path: str, version: int | None = 2) -> Steps[Any]:
        """Fetches a proof or receipt, for which the validators may first have to certify a block."""
        for pause in (0.0, 0.05, 0.2, 0.75, 2.0):
            try:
                return (yield Request("GET", path, {"format": version} if version else None, pause=pause))
            except SwarmOracleError as error:
                if error.kind != "not-final":
                    raise
        raise ValueError("no block certifies the result")

    def row(self, table: str, *key: str | int) -> Steps[list[Any] | None]:
        """Returns a proven row, or None for a proven absence. Either may be of an earlier height."""
        kind = "text" if table == "panel" else "bytes"
        columns = [{"integer": str(part)} if isinstance(part, int) else {kind: part} for part in key]
        proof = yield from self.evidence(f"/v1/proofs/row/{table}/" + "/".join(quote(str(part), "") for part in key))
        return proven_row(proof, self.key.chain, self.key.validators, TABLES[table], columns)

    def panel(self, name: str) -> Steps[Fields]:
        row = yield from self.row("panel", name)
        return decode(row[1], 38, 42) if row else {}

    def record(self, subject: UUID) -> Steps[bytes]:
        """Returns a consultation's record, which contains its operations."""
        row = yield from self.row("open_consultation", subject.hex)
        row = row or (yield from self.row("panel_outcome", subject.hex))
        return bytes.fromhex(row[1]) if row else b""

    def verdict(self, kind: str, subject: UUID) -> Steps[tuple[Fields, str]]:
        """Returns the fields that a verdict adds to a response, and its answer."""
        receipt = yield from self.evidence(f"/v1/{kind}s/{subject}/receipt", 2 if kind == "consultation" else None)
        key = [{"bytes": subject.hex}]
        row = proven_row(receipt["proof"], self.key.chain, self.key.validators, TABLES["verdict"], key) or []
        require(row and row[1] == kind, "there is a verdict")
        return {"phase": row[2], "conclusive": row[6] == "1", "verdict": receipt}, row[3]

    def transcript(self, subject: UUID) -> Steps[tuple[bytes, Fields | None, dict[str, Fields]]]:
        """Returns a finished consultation's record, its prompt, and its texts by digest."""
        receipt = yield from self.evidence(f"/v1/consultations/{subject}/receipt", None)
        record = yield from self.record(subject)
        texts = {name: text for text in receipt["texts"] if bytes.fromhex(name := digest(text)) in record}
        return record, texts.get(_request(record, subject)["digest"]), texts

    def question(self, subject: UUID, query: Mapping[str, Any] | None = None) -> Steps[Fields]:
        view = yield Request("GET", f"/v1/questions/{subject}", query)
        return verified_question(view | {"id": str(subject)})

    def outcome(self, view: Fields, subject: UUID) -> Steps[Fields]:
        if view.get("settled") is not True:
            # This node may be withholding the verdict.
            self.nodes.preferred = (self.nodes.preferred + 1) % len(self.nodes.urls)
            phase = view["phase"] if view["phase"] in ("OPENING", "DEBATING") else "OPEN"
            unknown = dict.fromkeys(["winner", "resolution", "conclusive", "verdict"])
            return view | unknown | {"settled": False, "phase": phase}
        proven, answer = yield from self.verdict("question", subject)
        if claim := view.get("resolution"):
            if row := (yield from self.row("resolution", subject.hex, UUID(claim["resolver"]).hex)):
                proven |= {"phase": "VERIFIED", "resolution": claim | {"value": row[3].strip()}}
        return view | {"resolution": None} | proven | {"winner": answer.strip() or None}

    def consultation(self, view: Fields, subject: UUID) -> Steps[Fields]:
        result = without(view, "answer", "truth", "correct", "conclusive") | {"id": str(subject), "verdict": None}
        if view["phase"] in PHASES:
            return without(result, "receipt")
        proven, answer = yield from self.verdict("consultation", subject)
        winner = next((text for text in proven["verdict"]["texts"] if digest(text) == answer), None)
        require(winner or "answer" not in view, "this is the winning draft")
        if winner:
            proven["answer"] = _draft(winner)
        if winner and "truth" in view:
            record, _, texts = yield from self.transcript(subject)
            # The record of a resolved consultation ends with the operation.
            truth = decode(record[-67:].hex(), 41)
            require(record.endswith(b"\1\x43" + encode(truth)), "there is a ground truth")
            stored, draft = json.loads(texts[truth["digest"]]["text"]), json.loads(winner["text"])
            is_correct = stored["comparedAs"] == draft.get("comparedAs", draft.get("content"))
            proven |= {"truth": stored["value"], "correct": is_correct}
        return result | proven

    def task(self, subject: UUID, step: int) -> Steps[tuple[Fields, bytes, bool]]:
        """Reads a task from its stored texts, and returns it, its context, and whether drafts need keys."""
        view = yield Request("GET", f"/v1/consultations/{subject}/steps/{step}")
        prompt, *texts = view["texts"]
        own = [texts.pop(0)] if "own" in view else []
        reviews = [(texts.pop(), review["labels"]) for review in reversed(view["reviews"])][::-1]
        context = task_context(
            PHASES.index(view["phase"]), digest(prompt), [*map(digest, own)], [*map(digest, texts)],
            [{"text": digest(text), "labels": labels} for text, labels in reviews])
        record = yield from self.record(subject)
        require(all(bytes.fromhex(digest(text)) in record for text in view["texts"]), "the texts are in the record")
        require(self.key.remember(f"task {subject} {step}", context) == context, "the task is the one that was read")
        return view | {
            "consultation": str(subject), "step": step, "prompt": without(json.loads(prompt["text"]), "swarm"),
            "own": _draft(own[0]) if own else None,
            "candidates": [_draft(text) | {"label": label(index)} for index, text in enumerate(texts)],
            "reviews": [{"text": _draft(text).get("reasoning", ""), "labels": labels} for text, labels in reviews],
        }, context, _request(record, subject)["tag"] == 43
