"""The receipts of decisions, which are verified offline against a swarm's genesis.json."""

from __future__ import annotations

import asyncio
import json
import os
import secrets
from collections.abc import Awaitable, Callable, Mapping
from pathlib import Path
from typing import Any, Literal, NoReturn

from ._errors import SwarmOracleError
from ._model import Model

Document = dict[str, Any]
File = str | os.PathLike[str]
FILE_BYTES_MAX = 64 << 20


class InvalidReceipt(SwarmOracleError, kind="invalid-receipt"):
    """A receipt is malformed, incomplete or altered, or belongs to another genesis."""


class ProvenAgent(Model):
    """An agent that a receipt mentions."""

    id: str
    name: str | None
    """Not unique. None if the agent never registered."""


class ProvenVote(Model):
    """An agent's first response."""

    _shapes = {"agent": "ProvenAgent"}

    agent: ProvenAgent
    kind: Literal["value", "pass", "failure", "unrevealed", "none"]
    value: Any
    """The typed value; None if only the node's rules for parsing answers could tell it from `text`."""
    text: str | None
    content: str | None
    """The answer as a sentence, if the agent gave one beside the value."""
    reasoning: str | None
    """The reasoning of a value, the reason of a pass, or the error of a failure."""
    erased: bool


class ProvenCorrection(Model):
    """A correction of a ground truth."""

    _shapes = {"resolver": "ProvenAgent"}

    resolver: ProvenAgent
    replaced: str
    milliseconds: int


class ProvenGroundTruth(Model):
    """A ground truth, after its corrections."""

    _shapes = {"resolver": "ProvenAgent", "corrections": "ProvenCorrection"}

    resolver: ProvenAgent
    """The author of the first ground truth."""
    milliseconds: int
    value: Any
    text: str
    aliases: list[str]
    reason: str | None
    corrections: list[ProvenCorrection]


class ProvenDecision(Model):
    """The statement that a receipt proves. It has no truth value: test `value`."""

    _shapes = {
        "asker": "ProvenAgent", "respondents": "ProvenAgent", "votes": "ProvenVote", "groundTruth": "ProvenGroundTruth",
    }

    value: Any
    """The typed ground truth, or else the agents' value. None if there is neither, or it is not `conclusive`."""
    question: str
    """The question's ID."""
    text: str
    type: str | None
    unit: str
    choices: list[str]
    schema: dict[str, Any] | None
    tags: list[str]
    metadata: Any
    asker: ProvenAgent
    asked_milliseconds: int
    rule: Literal["weighted", "majority", "all", "atLeast"]
    votes_required: int | None
    respondents: list[ProvenAgent]
    votes: list[ProvenVote]
    answers_held: int
    """The number of answers in `votes`. It is below `answers` only if the receipt is full."""
    answers: int | None
    debate_rounds: int
    phase: Literal["CONSENSUS", "CLOSED", "VERIFIED"]
    settled_milliseconds: int | None
    rule_met: bool | None
    supporters: int | None
    fields: list[dict[str, Any]] | None
    agents_value: Any
    """The value that met the rule, whatever the ground truth."""
    agents_text: str | None
    conclusive: bool | None
    """In a signed swarm, whether no faulty node can have chosen the agents' value."""
    ground_truth: ProvenGroundTruth | None

    def __bool__(self) -> NoReturn:
        raise TypeError("a ProvenDecision is neither true nor false: test its value")


class DecisionReceipt:
    """The proof of a settled question: its text, rule, votes and outcome, and any ground truth."""

    def __init__(self, document: Document | Model) -> None:
        """Wraps a response of `questions.receipt(id, format="decision")`."""
        self._source: Document | Model | Callable[[], Document | Model] = document

    @classmethod
    def lazy(cls, fetch: Callable[[], Document | Model]) -> DecisionReceipt:
        """Returns a receipt that calls `fetch` on first use, and again only if that failed."""
        receipt = cls({})
        receipt._source = fetch
        return receipt

    @classmethod
    def load(cls, path: File) -> DecisionReceipt:
        """Reads a saved receipt, without verifying it."""
        try:
            return cls(_read_object(path))
        except ValueError as error:
            raise InvalidReceipt(f"{os.fspath(path)} is not a receipt: {error}") from None

    @property
    def document(self) -> Document:
        """The receipt's JSON."""
        if callable(self._source):
            self._source = self._source()
        return self._source.raw if isinstance(self._source, Model) else self._source

    def save(self, path: File) -> None:
        """Writes the receipt durably. A crash leaves the file as it was, or complete."""
        data = json.dumps(self.document, ensure_ascii=False, separators=(",", ":")).encode() + b"\n"
        _replace(Path(path), data)

    def verify(self, genesis: File | Mapping[str, Any]) -> ProvenDecision:
        """Returns what the receipt proves, or raises `InvalidReceipt`. It trusts only the genesis, which is the path
        or the content of the swarm's genesis.json, and contacts no node. An invalid genesis raises ValueError."""
        # Deferred, since most programs never load the cryptography.
        from ._signing.decisions import proven_decision
        from ._signing.genesis import trust_of
        from ._signing.proofs import FAULTS

        try:
            trust = trust_of(dict(genesis) if isinstance(genesis, Mapping) else _read_object(genesis))
        except FAULTS as error:
            raise ValueError(f"the genesis is not a valid genesis.json: {_cause(error)}") from None
        document = self.document
        try:
            return ProvenDecision(proven_decision(document, *trust))
        except FAULTS as error:
            raise InvalidReceipt(f"the receipt is invalid: {_cause(error)}") from None


class AsyncDecisionReceipt:
    """A `DecisionReceipt` that is fetched on first use, and whose methods do not block the event loop."""

    def __init__(self, fetch: Callable[[], Awaitable[Document | Model]]) -> None:
        self._fetch = fetch
        self._receipt: DecisionReceipt | None = None

    async def fetch(self) -> DecisionReceipt:
        if self._receipt is None:
            self._receipt = DecisionReceipt(await self._fetch())
        return self._receipt

    async def save(self, path: File) -> None:
        """See `DecisionReceipt.save`."""
        await asyncio.to_thread((await self.fetch()).save, path)

    async def verify(self, genesis: File | Mapping[str, Any]) -> ProvenDecision:
        """See `DecisionReceipt.verify`."""
        return await asyncio.to_thread((await self.fetch()).verify, genesis)


def _cause(error: BaseException) -> str:
    return f"{error} is missing or unknown" if isinstance(error, KeyError) else str(error)


def _read_object(path: File) -> Document:
    with open(os.fspath(path), "rb") as file:
        data = file.read(FILE_BYTES_MAX + 1)
    if len(data) > FILE_BYTES_MAX:
        raise ValueError(f"it is larger than {FILE_BYTES_MAX >> 20} MiB")
    try:
        document = json.loads(data)
    except RecursionError:
        raise ValueError("it is nested too deeply") from None
    if not isinstance(document, dict):
        raise ValueError("it is not a JSON object")
    return document


def _replace(path: Path, data: bytes) -> None:
    temporary = path.with_name(f".{secrets.token_hex(8)}.receipt")
    try:
        with open(temporary, "xb") as file:
            file.write(data)
            file.flush()
            os.fsync(file.fileno())
        os.replace(temporary, path)
    except OSError as error:
        # The caller knows nothing of the temporary file.
        raise OSError(error.errno, error.strerror, os.fspath(path)) from None
    finally:
        temporary.unlink(missing_ok=True)
    # Windows cannot open a directory.
    if os.name == "posix":
        directory = os.open(path.parent, os.O_RDONLY)
        try:
            os.fsync(directory)
        finally:
            os.close(directory)
