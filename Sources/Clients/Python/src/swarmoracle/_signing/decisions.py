"""The verification of a decision's receipt (docs/protocol/receipts.md). An invalid one raises one of `FAULTS`."""

from __future__ import annotations

import io
import json
import re
from collections import deque
from collections.abc import Sequence
from typing import Any, NoReturn
from uuid import UUID

from .proofs import proven_state, require, require_fields, row_values
from .wire import Fields, blake, read

FORMAT = "swarmoracle.decision/1"
ROWS_MAX = 1_024
VOTES_MAX = 256
VOTE_BYTES_MAX = 4 << 20
_WORDING = "answer_key value content reasoning"
# Each table's number, and its columns up to the last one that is read.
TABLES = {
    "agent": (1, "agent name description platform"),
    "question": (2, "question asker text category deadline minimum_answers choices time"),
    "answer": (3, f"question agent {_WORDING}"),
    "resolution": (4, "question resolver answer_key value time"),
    "question_state": (33, "question phase round ends window winner margin settled"),
    "decision": (56, "question answers_counted answers height time"),
    "question_form": (64, "question type unit tolerance mode rounds reward recurring delegates"),
    "debate_word": (68, f"question round kind agent target answer_of {_WORDING}"),
    "resolution_alias": (70, "question resolver aliases"),
    "verdict": (149, "subject kind phase answer supporters electorate conclusive"),
    "question_labels": (156, "question tags metadata"),
    "resolution_correction": (158, "question resolver corrections"),
    "question_rule": (164, "question rule votes_required schema"),
    "resolution_details": (165, "question resolver reason content"),
    "result": (170, "question decided supporters agent value fields round"),
    "truth_value": (171, "question value"),
}
_LENIENT = ["integer", "decimal", "short", "free"]
# By type code. The two after the lenient ones are a pass and a failure.
TYPES = [
    None, "choice", "boolean", "integer", "decimal", "date", "short", "free", "exact", *_LENIENT, *_LENIENT,
    None, None, "structured", "boolean", "integer", "decimal", "structured",
]
RULES = ["weighted", "majority", "all", "atLeast"]
PHASES = {"3": "CONSENSUS", "4": "CLOSED", "5": "VERIFIED"}
RESERVED_KEYS = {f"{number << 8:032x}": kind for number, kind in [(1, "pass"), (2, "pass"), (3, "failure")]}
# Unlike an agent's own "(erased)", the placeholder is not padded.
ERASED = "(erased)"
DELEGATED_MODE = "3"
REVISION_KIND = 2
# The point in 1.000 could be a thousands separator.
PLAIN_NUMBER = re.compile(r"-?(?![1-9][0-9]{0,2}\.[0-9]{3}\Z)(0|[1-9][0-9]*)(\.[0-9]+)?")
PLAIN_DATE = re.compile("[0-9]{4}-[0-9]{2}-[0-9]{2}")
NO_ANSWER: Fields = {"value": None, "text": None}


def proven_decision(receipt: Fields, chain: bytes, validators: Sequence[str]) -> Fields:
    """Returns the statement of a receipt, as `verify-proof --output json` prints it."""
    require(receipt.get("format") == FORMAT, f"the format is {FORMAT}")
    require_fields(receipt, "format question proof")
    question, proof = UUID(receipt["question"]), receipt["proof"]
    require(str(question) == receipt["question"], "the question's ID is canonical")
    require(proof["chain"] == chain.hex(), "the receipt is of this genesis's chain")
    proven_state(proof, "rows", chain, validators)
    rows = _Rows(proof, question.hex)
    statement = {"question": str(question)} | _Reader(rows).statement()
    require(not rows.rest, "every row belongs to the receipt")
    return statement


class _Rows:
    """The rows of a receipt. They are consumed in the order of the format, so none can be left out."""

    def __init__(self, proof: Fields, question: str) -> None:
        require(isinstance(proof["rows"], list) and len(proof["rows"]) <= ROWS_MAX, "the rows are a list")
        self.rest = deque(proof["rows"])
        self._root, self._question = proof["rowsRoot"], question

    def take(self, table: str, *key: str | int) -> Fields:
        """Returns the columns of one of the question's rows by name; empty if it is absent."""
        return self.take_by_key(table, self._question, *key)

    def take_by_key(self, table: str, *key: str | int) -> Fields:
        number, names = TABLES[table]
        columns = [{"integer": str(part)} if isinstance(part, int) else {"bytes": part} for part in key]
        is_next = self.rest and (self.rest[0]["table"], self.rest[0]["key"]) == (number, columns)
        require(is_next, f"the receipt has its row of {table}")
        values = row_values(self.rest.popleft(), self._root, number, columns)
        return dict(zip(names.split(), values or [], strict=False))

    def next_agent(self, table: str) -> str:
        """Returns the agent in the key of the next row; empty unless that is in the table."""
        return self.rest[0]["key"][1]["bytes"] if self.rest and self.rest[0]["table"] == TABLES[table][0] else ""


class _Reader:
    """The procedure that selects a receipt's rows, and states them."""

    def __init__(self, rows: _Rows) -> None:
        self._rows = rows
        self._agents: dict[str, Fields] = {}
        self._state, self._posting = rows.take("question_state"), rows.take("question")
        require(self._state.get("settled") == "1", "the question is settled")
        self._form = rows.take("question_form")
        self._code = int(self._form.get("type", 0))
        require(self._code < len(TYPES), "the question's type is known to this release")
        self._type = TYPES[self._code]
        admitted = "" if self._form.get("mode") == DELEGATED_MODE else self._form.get("delegates", "")
        self._respondents: list[str] = re.findall(".{32}", admitted)

    def statement(self) -> Fields:
        question = self._question()
        decision, result, verdict = (self._rows.take(table) for table in ("decision", "result", "verdict"))
        phase = PHASES[self._state["phase"]]
        total = int(decision["answers"]) if decision else None
        # Without a result, a ground truth has replaced the phase that told.
        rule_met = result["decided"] == "1" if result else None if phase == "VERIFIED" else phase == "CONSENSUS"
        votes, held = self._votes(total)
        answer = self._agents_answer(result, held) if rule_met else NO_ANSWER
        truth = self._ground_truth() if phase == "VERIFIED" else None
        conclusive = verdict["conclusive"] in ("1", "3") if verdict else None
        agents_value = None if conclusive is False else answer["value"]
        for agent, mention in sorted(self._agents.items()):
            profile = self._rows.take_by_key("agent", agent)
            mention["name"] = _text(profile, "name") if profile else None
        return question | {
            "votes": votes, "answersHeld": len(held), "answers": total, "debateRounds": int(self._state["round"]),
            "phase": phase, "settledMilliseconds": int(decision["time"]) if decision else None, "ruleMet": rule_met,
            "supporters": int(result["supporters"]) if result else None, "fields": _json(_text(result, "fields")),
            "agentsValue": answer["value"], "agentsText": answer["text"], "conclusive": conclusive,
            "groundTruth": truth, "value": truth["value"] if truth else agents_value,
        }

    def _agent(self, agent: str) -> Fields:
        """Returns the mention of an agent, which gets its name from the last rows."""
        return self._agents.setdefault(agent, {"id": str(UUID(agent)), "name": None})

    def _question(self) -> Fields:
        labels, rule = self._rows.take("question_labels"), self._rows.take("question_rule")
        name = RULES[int(rule.get("rule", 0))]
        return {
            "text": _text(self._posting, "text"), "type": self._type, "unit": _text(self._form, "unit"),
            "choices": _lines(self._posting, "choices"), "schema": _json(_text(rule, "schema")),
            "tags": _lines(labels, "tags"), "metadata": _json(_text(labels, "metadata")),
            "asker": self._agent(self._posting["asker"]), "askedMilliseconds": _milliseconds(self._posting["time"]),
            "rule": name, "votesRequired": None if name == "weighted" else int(rule["votes_required"]),
            "respondents": [self._agent(agent) for agent in self._respondents],
        }

    def _votes(self, total: int | None) -> tuple[list[Fields], list[Fields]]:
        """Returns the votes until the receipt is full, and the rows of those that exist."""
        expected = len(self._respondents) or total
        limit = VOTES_MAX if expected is None else min(expected, VOTES_MAX)
        votes: list[Fields] = []
        held: list[Fields] = []
        size, last = 0, ""
        while len(votes) < limit and size < VOTE_BYTES_MAX:
            agent = self._respondents[len(votes)] if self._respondents else self._rows.next_agent("answer")
            if expected is None and not agent:
                break
            require(agent > last, f"the receipt has all {limit} votes")
            row, last = self._rows.take("answer", agent), agent
            require(row or self._respondents, "a vote exists")
            votes.append(self._vote(agent, row))
            if row:
                held.append(row)
                size += sum(len(row[name].encode()) for name in ("value", "content", "reasoning"))
        return votes, held

    def _vote(self, agent: str, row: Fields) -> Fields:
        value, content, reasoning = (_text(row, name) for name in ("value", "content", "reasoning"))
        is_erased = row.get("content") == ERASED
        has_reasoning = not is_erased and reasoning not in ("", "No reasons were given.")
        kind = RESERVED_KEYS.get(row["answer_key"], "value" if value or content else "unrevealed") if row else "none"
        vote = {"agent": self._agent(agent), "kind": kind, **NO_ANSWER, "content": None}
        if kind == "value":
            text = content if not value or self._type == "structured" else value
            vote |= self._answer(None if is_erased else text, row["answer_key"])
            if not is_erased and content not in (text, f"The answer is {value}."):
                vote["content"] = content
        return vote | {"reasoning": reasoning if has_reasoning else None, "erased": is_erased}

    def _answer(self, text: str | None, key: str) -> Fields:
        """Returns a text with its value, where that needs no rule for parsing answers."""
        value: Any = text
        if self._type == "boolean":
            yes, no = (blake("answer.v1", bytes([self._code]), word)[:16].hex() for word in (b"yes", b"no"))
            value = {yes: True, no: False}.get(key)
        elif self._type in ("integer", "decimal"):
            value = _json(text) if text and PLAIN_NUMBER.fullmatch(text) else None
        elif self._type == "date":
            value = text if text and PLAIN_DATE.fullmatch(text) else None
        elif self._type == "structured":
            value = _json(text or "")
        return {"value": value, "text": text}

    def _agents_answer(self, result: Fields, held: list[Fields]) -> Fields:
        def unerased(key: str) -> Fields:
            return next((row for row in held if row["answer_key"] == key and row["content"] != ERASED), {})

        row = self._representative(result, held) if result else unerased(self._state["winner"])
        if row and self._vote(row["agent"], row)["erased"]:
            row = unerased(row["answer_key"]) or row
        answer = self._vote(row["agent"], row) if row else NO_ANSWER
        if (decided := _json(_text(result, "value"))) is None:
            return answer
        return answer | {"value": _overlay(decided, answer["value"], _json(_text(row, "value")))}

    def _representative(self, result: Fields, held: list[Fields]) -> Fields:
        """Returns the answer or revision whose wording a result refers to."""
        if (agent := result["agent"]) is None:
            return {}
        if debate_round := int(result["round"]):
            return self._rows.take("debate_word", debate_round, REVISION_KIND, agent, agent)
        return next((row for row in held if row["agent"] == agent), None) or self._rows.take("answer", agent)

    def _ground_truth(self) -> Fields:
        resolver = self._rows.next_agent("resolution")
        row = self._rows.take("resolution", resolver) if resolver else {}
        require(row, "the receipt has its ground truth")
        aliases, corrections, details = (
            self._rows.take(f"resolution_{table}", resolver) for table in ("alias", "correction", "details")
        )
        answer = self._answer(_text(details, "content") or _text(row, "value"), row["answer_key"])
        if (value := _json(_text(self._rows.take("truth_value"), "value"))) is not None:
            answer["value"] = value
        return {"resolver": self._agent(resolver), "milliseconds": _milliseconds(row["time"])} | answer | {
            "aliases": _lines(aliases, "aliases"), "reason": _text(details, "reason") or None,
            "corrections": self._corrections(corrections.get("corrections", "00")),
        }

    def _corrections(self, column: str) -> list[Fields]:
        stream = io.BytesIO(bytes.fromhex(column))
        corrections = []
        for _ in range(read("var", stream)):
            _, resolver, replaced, time, *_ = (read(kind, stream) for kind in "var 16 text var 32 var var".split())
            corrections.append({"resolver": self._agent(resolver), "replaced": replaced, "milliseconds": time >> 16})
        return corrections


def _text(row: Fields, name: str) -> str:
    """Returns a text without the spaces that pad it to its minimum length; empty if the row is absent."""
    return str(row.get(name, "")).rstrip(" ")


def _lines(row: Fields, name: str) -> list[str]:
    return [line for line in _text(row, name).split("\n") if line]


def _milliseconds(stamp_time: str) -> int:
    return int(stamp_time) % 2**64 >> 16


def _json(text: str) -> Any:
    """Returns None for a text that is empty or, as a faulty node may write, not JSON."""

    def refuse(constant: str) -> NoReturn:
        raise ValueError(constant)

    try:
        return json.loads(text, parse_constant=refuse)
    except (ValueError, RecursionError):
        return None


def _overlay(decided: Any, answer: Any, voted: Any) -> Any:
    """Returns an answer with its `voted` fields replaced by the decided ones. One that these lack was voted out."""
    if not isinstance(decided, dict) or not isinstance(answer, dict):
        return decided
    own = voted if isinstance(voted, dict) else {}
    kept = {name: value for name, value in answer.items() if name in decided or name not in own}
    return kept | {name: _overlay(value, answer.get(name), own.get(name)) for name, value in decided.items()}
