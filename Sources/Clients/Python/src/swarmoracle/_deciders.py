"""The signatures of `decide`, by which the type of its value follows from `type` or `choices`."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable
from typing import Any, TypeVar, Unpack, overload

from ._deciding import DecideOptions, Deciding
from ._decision import AsyncDecision, Decision
from ._respondents import Respondent

T = TypeVar("T")
Jurors = Iterable[Respondent]


class Decider(ABC):
    """The base of the synchronous client and of the embedded cluster."""

    @overload
    def decide(
        self, text: str, jurors: Jurors, *, choices: Iterable[T], type: object = None, **options: Unpack[DecideOptions]
    ) -> Decision[T]: ...

    @overload
    def decide(self, text: str, jurors: Jurors, *, type: type[T], **options: Unpack[DecideOptions]) -> Decision[T]: ...

    @overload
    def decide(self, text: str, jurors: Jurors, *, type: list[T], **options: Unpack[DecideOptions]) -> Decision[T]: ...

    @overload
    def decide(self, text: str, jurors: Jurors, **options: Unpack[DecideOptions]) -> Decision[bool]: ...

    @overload
    def decide(
        self, text: str, jurors: Jurors, *, type: object, choices: None = None, **options: Unpack[DecideOptions]
    ) -> Decision[Any]: ...

    def decide(
        self, text: str, jurors: Jurors, *, type: object = None, choices: Iterable[Any] | None = None,
        **options: Unpack[DecideOptions],
    ) -> Decision[Any]:
        """Asks jurors, and waits until their answers meet the rule. Raises `NoDecision` if they do not.

        jurors: Names, IDs, registrations, workers or clients.
        type: `bool`, `int`, `float`, `str`, an `Enum`, a `Literal`, a list of choices, `list[…]` or `set[…]` of an
            `Enum`, a dataclass, a Pydantic model, a JSON Schema, or the name of an API type. Default: `bool`.
        choices: The allowed answers. The value is one of these objects.
        rule: "majority" (the default), "all", a number of jurors that is more than half, or "weighted".
        timeout: The seconds until the jurors' deadline. Default: 300.
        review: Whether to wait, without a time limit, for a person to decide what the jurors have not.
        key: With it, a repeated call finds the same question, also in another process.

        The other options are those of `questions.ask`.
        """
        return self._decide(Deciding(text, jurors, type, choices, options))

    @abstractmethod
    def _decide(self, deciding: Deciding) -> Decision[Any]: ...


class AsyncDecider(ABC):
    """The base of the asyncio client."""

    @overload
    async def decide(
        self, text: str, jurors: Jurors, *, choices: Iterable[T], type: object = None, **options: Unpack[DecideOptions]
    ) -> AsyncDecision[T]: ...

    @overload
    async def decide(
        self, text: str, jurors: Jurors, *, type: type[T], **options: Unpack[DecideOptions]
    ) -> AsyncDecision[T]: ...

    @overload
    async def decide(
        self, text: str, jurors: Jurors, *, type: list[T], **options: Unpack[DecideOptions]
    ) -> AsyncDecision[T]: ...

    @overload
    async def decide(self, text: str, jurors: Jurors, **options: Unpack[DecideOptions]) -> AsyncDecision[bool]: ...

    @overload
    async def decide(
        self, text: str, jurors: Jurors, *, type: object, choices: None = None, **options: Unpack[DecideOptions]
    ) -> AsyncDecision[Any]: ...

    async def decide(
        self, text: str, jurors: Jurors, *, type: object = None, choices: Iterable[Any] | None = None,
        **options: Unpack[DecideOptions],
    ) -> AsyncDecision[Any]:
        """Asks jurors, and waits until their answers meet the rule; see `SwarmOracle.decide`."""
        return await self._decide(Deciding(text, jurors, type, choices, options))

    @abstractmethod
    async def _decide(self, deciding: Deciding) -> AsyncDecision[Any]: ...
