"""What the generated part builds on: objects that nodes gave, and how requests are put together."""

from __future__ import annotations

import datetime
import enum
import inspect
import secrets
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import TYPE_CHECKING, Any, ClassVar, NoReturn, Protocol, TypeVar
from urllib.parse import quote

from ._values import plain

T = TypeVar("T")
SECRETS = frozenset({"adminToken", "apiKey", "secret", "seed", "signingKey", "ticket", "token"})
OMITTED: Any = object()
"""The default of an argument for which `None` is a mistake."""
Timestamp = str | datetime.date
"""An RFC 3339 string, a `date`, or a `datetime`; a naive one is local time."""


class Model:
    """A response object. Attributes are in snake_case: `created_at` reads the field `createdAt`.
    `raw` has all fields, including those of a newer node that this SDK does not know."""

    _shapes: ClassVar[Mapping[str, str]] = {}
    _known: ClassVar[frozenset[str]] = frozenset()
    _named: ClassVar[dict[str, type[Model]]] = {}

    raw: dict[str, Any]

    def __init_subclass__(cls) -> None:
        cls._known = frozenset(inspect.get_annotations(cls))
        Model._named.setdefault(cls.__name__, cls)

    def __init__(self, raw: dict[str, Any]) -> None:
        self.raw = raw

    if not TYPE_CHECKING:  # Whoever checks types is to hear of misspelt members.

        def __getattr__(self, name: str) -> Any:
            if name == "raw" or name.startswith("_"):
                raise AttributeError(name)
            key = _member(name)
            if key in self.raw:
                return self._shaped(key, self.raw[key])
            if name in self._known:
                return None
            known = ", ".join(sorted(self._known | {_attribute(key) for key in self.raw}))
            raise AttributeError(f"{type(self).__name__} has no field {name!r}; its fields are {known}")

    def _shaped(self, key: str, value: Any) -> Any:
        shape = self._shapes.get(key)
        if shape is None:
            return value
        if isinstance(value, list):
            return [self._shaped(key, element) for element in value]
        return Model._named[shape](value) if isinstance(value, dict) else value

    def __eq__(self, other: object) -> bool:
        return type(self) is type(other) and self.raw == getattr(other, "raw", None)

    __hash__ = None  # type: ignore[assignment]

    def __repr__(self) -> str:
        members = (f"{_attribute(key)}={value!r}" for key, value in _redacted(self.raw).items())
        return f"{type(self).__name__}({', '.join(members)})"

    def __dir__(self) -> list[str]:
        return sorted({*super().__dir__(), *self._known, *map(_attribute, self.raw)})


class BooleanText(str):
    """The text of a yes or a no. It equals that text, and its truth value is the answer's."""

    _value: bool

    def __new__(cls, text: str, value: bool) -> BooleanText:
        self = super().__new__(cls, text)
        self._value = value
        return self

    def __bool__(self) -> bool:
        return self._value

    def __reduce__(self) -> tuple[type[BooleanText], tuple[str, bool]]:
        return BooleanText, (str(self), self._value)


class ResultModel(Model):
    """A response object that holds an answer. It has no truth value, which would be mistaken for the answer's."""

    def __bool__(self) -> NoReturn:
        raise TypeError(f"{type(self).__name__} has no truth value; test its value, or compare it with None")


class AnswerModel(Model):
    """A response object whose `answer`, `winner` and `value` have the truth value of a boolean, if they are one."""

    _TYPED_FIELDS: ClassVar[Mapping[str, str]] = {"answer": "value", "winner": "winnerValue", "value": "value"}

    def _shaped(self, key: str, value: Any) -> Any:
        if key not in self._TYPED_FIELDS or not isinstance(value, str):
            return super()._shaped(key, value)
        typed = self.raw.get(self._TYPED_FIELDS[key])
        if isinstance(typed, bool):
            return BooleanText(value, typed)
        # A question without a type stores a function's `False` as this text.
        return BooleanText(value, value == "true") if value in ("true", "false") else value


class OutcomeModel(AnswerModel, ResultModel):
    """A question's outcome."""

    def __repr__(self) -> str:
        """Shows the result. `raw` has the figures."""
        shown = ("value", "answer", "decidedBy") if self.raw.get("settled") else ("winner",)
        members = (f"{_attribute(key)}={self.raw.get(key)!r}" for key in ("question", "phase", "settled", *shown))
        return f"Outcome({', '.join(members)})"


def _redacted(value: Any) -> Any:
    """A JSON value without its secrets. A lock's `token` is a number, and none."""
    if isinstance(value, list):
        return [_redacted(element) for element in value]
    if not isinstance(value, dict):
        return value
    return {key: "***" if key in SECRETS and isinstance(one, str) else _redacted(one) for key, one in value.items()}


class Event(Model):
    """An event. It also has the fields of its type, such as `event.question`.

    A `reset` event means that events were missed: reload your lists."""

    type: str
    id: str | None

    if TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any: ...

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Event) and self.raw == other.raw


class TypedEvent(Event):
    """An event of a type that this client knows."""

    _tagged: ClassVar[dict[str, Callable[[dict[str, Any]], Event]]] = {}

    if TYPE_CHECKING:
        # Hides the inherited method, so that a misspelt member is a type error.
        __getattr__: None  # type: ignore[assignment, misc]

    def __init_subclass__(cls, tag: str = "", absent_is_none: bool = False) -> None:
        super().__init_subclass__()
        cls._known = Event._known | cls._known if absent_is_none else Event._known
        if tag:
            TypedEvent._tagged[tag] = cls


def event_of(tag: str, members: dict[str, Any]) -> Event:
    """An instance of the class for the event's type; a plain `Event` for a type of a newer node."""
    return TypedEvent._tagged.get(tag, Event)({"type": tag, **members})


@lru_cache(maxsize=1024)
def _member(attribute: str) -> str:
    first, *rest = attribute.rstrip("_").split("_")
    return first + "".join(word[:1].upper() + word[1:] for word in rest)


def _attribute(member: str) -> str:
    return "".join(f"_{letter.lower()}" if letter.isupper() else letter for letter in member)


class Caller(Protocol):
    """A client that waits for answers."""

    def call(
        self,
        model: type[T],
        method: str,
        path: str,
        *,
        query: Mapping[str, Any] | None = None,
        body: dict[str, Any] | None = None,
        key: str | None = None,
        secret: str | None = None,
        read: bool = False,
        timeout: float | None = None,
    ) -> T: ...

    def pages(
        self,
        model: type[T],
        path: str,
        pages: tuple[Any, ...],
        *,
        query: Mapping[str, Any] | None = None,
        timeout: float | None = None,
    ) -> Iterator[T]: ...


class AsyncCaller(Protocol):
    """A client whose answers are awaited."""

    async def call(
        self,
        model: type[T],
        method: str,
        path: str,
        *,
        query: Mapping[str, Any] | None = None,
        body: dict[str, Any] | None = None,
        key: str | None = None,
        secret: str | None = None,
        read: bool = False,
        timeout: float | None = None,
    ) -> T: ...

    def pages(
        self,
        model: type[T],
        path: str,
        pages: tuple[Any, ...],
        *,
        query: Mapping[str, Any] | None = None,
        timeout: float | None = None,
    ) -> AsyncIterator[T]: ...


class Resource:
    """Operations about one thing."""

    def __init__(self, client: Caller) -> None:
        self._client = client


class AsyncResource:
    """Operations about one thing."""

    def __init__(self, client: AsyncCaller) -> None:
        self._client = client


def condition(name: str, value: Any) -> Any:
    """Returns an argument that limits a deletion or a write, for `given`. Leaving out a `None` would lift the limit."""
    if value is None:
        raise TypeError(f"the condition {name} is None: give it a value, or omit the argument")
    return None if value is OMITTED else value


def given(members: dict[str, Any]) -> dict[str, Any]:
    """Those members that are not `None`."""
    return {name: value for name, value in members.items() if value is not None}


def camel_case(value: Any) -> Any:
    """An input object, or a list of them, with the API's keys. Nested values such as `metadata` are
    the caller's data and stay as they are."""
    if isinstance(value, Sequence) and not isinstance(value, str | bytes):
        return [camel_case(element) for element in value]
    if not isinstance(value, Mapping):
        return value
    members: dict[str, Any] = {}
    for key, member in value.items():
        if _member(key) in members:
            raise ValueError(f"{key!r} is given in both snake_case and camelCase")
        members[_member(key)] = member
    return members


def named(key: str | None) -> str:
    """The caller's name for a write, or a new one: with it, repeating writes nothing twice."""
    return secrets.token_hex(16) if key is None else key


def part(value: str | int, whole: bool = False) -> str:
    """A value as a part of a path; `whole` for several parts that are encoded already."""
    if value is None:
        raise TypeError("an ID or name must not be None")
    text = quote(str(plain(value) if isinstance(value, enum.Enum) else value), safe="/%" if whole else "")
    if not text:
        raise ValueError("an ID or name must not be empty")
    # `.` and `..` would be taken for steps along the path.
    return text.replace(".", "%2E") if set(text) == {"."} else text
