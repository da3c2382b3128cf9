"""The decisions of a worker (docs/clients.md#workers). Nothing here sends, waits or reads a clock."""

from __future__ import annotations

import dataclasses
import enum
import json
import traceback
from collections import OrderedDict
from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Any

from ._errors import INVALID_KINDS, SwarmOracleError
from ._generated import Answer, DebateRound, Question
from ._values import request_body, text_of

Body = dict[str, Any]

CONCURRENCY_MAX = 100
ITEMS_MAX = 100
"""The most items that a node lists."""
EXCEPTIONS_MAX = 200
"""The most items that a node leaves out."""
JOBS_MAX = 1_024
"""The number of jobs whose replies are kept in case a node lists them again."""
CALLS_MAX = 3
"""The calls of the function for one item, after which the worker reports a failure."""
CHARACTERS_MAX = 65_536
"""More than any field of an answer may have. A node rejects a huge body unread, which looks like its own failure."""
POLL_SECONDS = 20.0
SIGNED_POLL_SECONDS = 5.0
"""Shorter, since the client then asks another node: this one may withhold work."""
FIRST_PAUSE = 0.5
LONGEST_PAUSE = 30.0
REASON_CHARACTERS_MAX = 1_000
"""The length at which the error of a failure is cut, and the reason of a pass."""


@dataclasses.dataclass(frozen=True)
class Reply:
    """A full answer of a worker's function. It needs `value` or `content`."""

    value: Any = None
    content: str | None = None
    reasoning: str | None = None
    confidence: float | None = None
    """Self-rated, from 0 to 1. It carries no weight."""
    stake: float | None = None
    """Ignored in a debate."""


@dataclasses.dataclass(frozen=True)
class Position(Reply):
    """An agent's latest answer in a debate. A function may return one to adopt it."""

    agent: str = ""


@dataclasses.dataclass(frozen=True)
class Pass:
    """The result of a function that declines to answer. `None` is a pass without a reason."""

    reason: str | None = None


REPLY_FIELDS = [field.name for field in dataclasses.fields(Reply)]
POSITION_FIELDS = [name for name in REPLY_FIELDS if name != "stake"]


class Assignment(Question):
    """The argument of a worker's function: a question, and the state of its debate."""

    round: int
    """0 for the first answer, and otherwise the debate round."""
    answers: list[Position]  # type: ignore[assignment]
    """The other agents' positions in a debate; otherwise empty."""
    own_answer: Position | None
    """This agent's position in a debate."""
    last_error: str | None = None
    """The reason why the function's previous call for this question failed."""

    def __init__(self, raw: dict[str, Any], positions: Mapping[str, Position], agent: str) -> None:
        super().__init__(raw)
        self.answers = [position for position in positions.values() if position.agent != agent]
        self.own_answer = positions.get(agent)


# A field of `Question` that the node has omitted reads as `None`.
Assignment._known |= Question._known


def body_of(result: object, is_structured: bool) -> Body:
    """Returns the request for what a function returned, or raises `TypeError` or `ValueError`."""
    if result is None or isinstance(result, Pass):
        reason = result and result.reason
        return {"pass": True, "reasoning": _printable(str(reason))} if reason else {"pass": True}
    if isinstance(result, Reply):
        fields = {name: getattr(result, name) for name in REPLY_FIELDS}
    elif isinstance(result, Mapping) and not is_structured:
        fields = dict(result)
    else:
        fields = {"value": result}
    if unknown := [name for name in fields if name not in REPLY_FIELDS]:
        raise ValueError(f"an answer has no field {unknown[0]!r}; its fields are {', '.join(REPLY_FIELDS)}")
    body = request_body({name: value for name, value in fields.items() if value is not None}, is_answer=True)
    if "value" not in body and "content" not in body:
        raise ValueError("an answer needs a value or content; return None to pass")
    if isinstance(body.get("value"), list | dict) and not is_structured:
        raise TypeError("the question has no schema, so a value must be a string, a number or a boolean")
    for name, value in body.items():
        if len(str(value)) > CHARACTERS_MAX:
            raise ValueError(f"{name} is too long: it has {len(str(value))} characters")
    return dict(json.loads(json.dumps(body, allow_nan=False)))


def error_text(error: BaseException) -> str:
    """Returns an exception as the error of a failure."""
    return _printable("".join(traceback.format_exception_only(error)))


def refusal_text(error: SwarmOracleError, reply: Body) -> str:
    """Returns the error of a failure for an answer that a node has refused."""
    words = text_of(reply.get("value", reply.get("content")))[: REASON_CHARACTERS_MAX // 4]
    return _printable(f"the answer {words!r} was refused: {error}")


def _printable(text: str) -> str:
    """Returns a line that no node refuses for its length or its characters."""
    line = "".join(letter if letter.isprintable() else " " for letter in text[:REASON_CHARACTERS_MAX])
    return " ".join(line.split())


class Debate:
    """The positions in a debate, as one agent sees them in one round."""

    def __init__(self, agent: str, round: int, answers: Iterable[Answer], rounds: Iterable[DebateRound]) -> None:
        self._agent = agent
        self.positions = {one.agent: _position(one.raw) for one in answers if one.counted or one.agent == agent}
        self.has_revised = False
        for past in rounds:
            for revision in past.revisions:
                if revision.agent in self.positions and not revision.refused:
                    self.positions[revision.agent] = _position(revision.raw)
                    self.has_revised |= revision.agent == agent and past.round == round

    def revision(self, reply: Body) -> Body | None:
        """Returns the revision to post, or `None` if the reply says nothing new."""
        if "pass" in reply:
            return None
        stated = {name: reply[name] for name in POSITION_FIELDS if name in reply}
        own = self.positions.get(self._agent)
        is_new = any(
            own is None or text_of(value).strip() != text_of(getattr(own, name)) for name, value in stated.items()
        )
        return stated if is_new else None


def _position(raw: Body) -> Position:
    return Position(agent=raw["agent"], **{name: raw.get(name) for name in POSITION_FIELDS})


class Failure(enum.Enum):
    """What the error of a request means for a worker."""

    TRANSIENT = enum.auto()
    """The same request may succeed later."""
    INVALID = enum.auto()
    """The request is at fault."""
    OVERTAKEN = enum.auto()
    """The item has ended, or another process has done it."""
    REFUSED = enum.auto()

    @staticmethod
    def of(error: SwarmOracleError) -> Failure:
        if error.kind in INVALID_KINDS:
            return Failure.INVALID
        if error.kind in _OVERTAKEN_KINDS:
            return Failure.OVERTAKEN
        is_about_request = error.status is not None and 400 <= error.status < 500
        # A swarm is unknown between its termination and its restore.
        may_change = error.status in (408, 421, 429) or error.kind in ("unknown-swarm", "not-final")
        return Failure.REFUSED if is_about_request and not may_change else Failure.TRANSIENT


_OVERTAKEN_KINDS = {"already-answered", "already-said", "no-debate", "question-closed", "question-expired"}


def backoff(failures: int, error: SwarmOracleError | None = None) -> float:
    """Returns the seconds to wait after a number of consecutive failures, from 1."""
    asked_for = error.retry_after if error is not None else None
    return min(asked_for or FIRST_PAUSE * 2.0 ** min(failures - 1, 10), LONGEST_PAUSE)


class Job:
    """An item of work. It keeps its reply, so that no failure of a node costs another call of the function."""

    id: str
    question: Body
    ends_at: float
    """In Unix seconds. A round can be extended."""

    def __init__(self, item: Body) -> None:
        self.round: int = item["round"]
        self.reply: Body | None = None
        self.calls = 0
        self.error: str | None = None
        """The reason why the last call of the function failed."""
        self.runs = 0
        self.is_running = False
        self.resumes_at = 0.0
        self.update(item)

    def update(self, item: Body) -> None:
        self.id = item["id"]
        self.question = item["question"] | {"round": self.round, "endsAt": item["endsAt"]}
        self.ends_at = datetime.fromisoformat(item["endsAt"]).timestamp()

    def __str__(self) -> str:
        return f"question {self.question['id']}" + (f", round {self.round}" if self.round else "")


class Backlog:
    """The jobs of one process. Times are monotonic seconds."""

    def __init__(self, concurrency: int, is_signed: bool) -> None:
        if type(concurrency) is not int or not 1 <= concurrency <= CONCURRENCY_MAX:
            raise ValueError(f"concurrency must be an integer from 1 to {CONCURRENCY_MAX}, not {concurrency!r}")
        self.free_slots = concurrency
        self._poll_seconds = SIGNED_POLL_SECONDS if is_signed else POLL_SECONDS
        # By question and round, since a signing client cannot verify the ID of an item.
        self._jobs: OrderedDict[tuple[str, int], Job] = OrderedDict()

    def query(self, now: float) -> dict[str, Any]:
        """Returns the parameters of the next poll."""
        running = [job for job in self._jobs.values() if job.is_running]
        resting = [job for job in self._jobs.values() if not job.is_running and now < job.resumes_at]
        ids = [job.id for job in running + resting]
        seconds = min([self._poll_seconds, *(job.resumes_at - now for job in resting)])
        # Items that cannot be left out must not fill the page.
        limit = min(self.free_slots + len(ids[EXCEPTIONS_MAX:]), ITEMS_MAX)
        query = {"limit": limit, "waitMilliseconds": int(seconds * 1_000) + 1}
        return query | {"except": ",".join(ids[:EXCEPTIONS_MAX])} if ids else query

    def take(self, items: Iterable[Body], now: float) -> list[Job]:
        """Returns the jobs to start."""
        started = []
        for item in items:
            name = item["question"]["id"], item["round"]
            job = self._jobs.get(name) or Job(item)
            if self.free_slots == 0 or job.is_running or now < job.resumes_at:
                continue
            job.update(item)
            job.is_running = True
            job.runs += 1
            self.free_slots -= 1
            self._jobs[name] = job
            self._jobs.move_to_end(name)
            started.append(job)
        while len(self._jobs) > JOBS_MAX:
            del self._jobs[next(name for name, job in self._jobs.items() if not job.is_running)]
        return started

    def finish(self, job: Job, now: float) -> None:
        """Frees a job's slot. One that a node keeps listing rests for longer each time."""
        job.is_running = False
        self.free_slots += 1
        if job.runs > 1:
            job.resumes_at = now + backoff(job.runs)
