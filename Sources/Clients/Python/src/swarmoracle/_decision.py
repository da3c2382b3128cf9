"""The results of `decide`."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, Generic, Literal, NoReturn, TypeVar

from ._errors import SwarmOracleError
from ._generated import FieldAgreement, TentativeOutcome
from ._receipt import AsyncDecisionReceipt, DecisionReceipt

T = TypeVar("T", covariant=True)


@dataclass(frozen=True)
class Response(Generic[T]):
    """One juror's response. It has no truth value: test `value` or `kind`."""

    agent: str
    name: str
    kind: Literal["value", "pass", "failure", "none"]
    value: T | None = None
    text: str | None = None
    """The juror's own words."""
    reasoning: str | None = None
    reason: str | None = None
    """The reason for a pass."""
    error: str | None = None
    """The error of a failure, or the reason why a value is not of the caller's type."""

    def __bool__(self) -> NoReturn:
        raise TypeError("a response has no truth value; test its value or its kind")

    def __str__(self) -> str:
        match self.kind:
            case "value":
                vote = f"{self.name}: {self.text if self.value is None else self.value}"
                return f"{vote} ({self.reasoning})" if self.reasoning else vote
            case "pass":
                return f"{self.name} passed" + (f": {self.reason}" if self.reason else "")
            case "failure":
                return f"{self.name} failed: {self.error}"
        return f"{self.name} did not answer"


@dataclass(frozen=True)
class BaseDecision(Generic[T]):
    """A value that met the rule, or that a reviewer gave. It has no truth value: test `value`."""

    value: T
    decided_by: Literal["agents", "resolver"]
    question_id: str
    responses: list[Response[T]] = field(repr=False)
    estimate: float | None = field(repr=False)
    """For a number, the weighted median of all answers."""
    fields: list[FieldAgreement] = field(repr=False)
    """For a structured value, the jurors' agreement on each field."""
    reviewer: str | None = field(repr=False)
    """The ID of the agent that gave the value, if the jurors did not."""
    reason: str | None = field(repr=False)
    """The reviewer's reason."""

    def __bool__(self) -> NoReturn:
        raise TypeError("a decision has no truth value; test its value")


@dataclass(frozen=True, repr=False)
class Decision(BaseDecision[T]):
    """The result of `SwarmOracle.decide`."""

    receipt: DecisionReceipt = field(compare=False)
    """It is fetched on first use, so use it before you close the client."""


@dataclass(frozen=True, repr=False)
class AsyncDecision(BaseDecision[T]):
    """The result of `AsyncSwarmOracle.decide`."""

    receipt: AsyncDecisionReceipt = field(compare=False)
    """It is fetched on first use, so use it before you close the client."""


class NoDecision(SwarmOracleError, kind="no-decision"):
    """The question has ended without a value on which the caller may act."""

    question_id: str
    responses: list[Response[Any]]
    outcome: TentativeOutcome
    """The settled outcome. Its `numeric` and `fields` show how far the jurors were apart."""
