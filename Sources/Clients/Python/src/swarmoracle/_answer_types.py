"""Python types as the terms of a question, and the node's typed values as instances of them."""

from __future__ import annotations

import dataclasses
import enum
import json
import types
import typing
from collections.abc import Callable, Iterable, Mapping
from typing import Any, Literal, NamedTuple, get_args, get_origin

from ._model import BooleanText
from ._models import is_model, model_schema, read_model
from ._values import plain, text_of

Schema = dict[str, Any]

_API_TYPES = {bool: "boolean", int: "integer", float: "decimal", str: "short"}
_SCHEMA_TYPES = {bool: "boolean", int: "integer", float: "number", str: "string", types.NoneType: "null"}
_EMPTY_FACTORIES = (list, set, frozenset, tuple, str)


class AnswerType:
    """The type of a question's answers, from the arguments `type` and `choices`."""

    def __init__(self, annotation: object, choices: Iterable[Any] | None) -> None:
        self.terms: dict[str, Any] = {}
        """The fields of the request that state it."""
        self._read: Callable[[Any], Any] = _unchanged
        members = list(annotation) if isinstance(annotation, list | tuple) else _members(annotation)
        if members is not None:
            if choices is not None:
                raise TypeError("type already lists the choices; omit choices")
            choices = members
        elif isinstance(annotation, str):
            self.terms["type"] = annotation
        elif isinstance(annotation, type) and annotation in _API_TYPES:
            # With choices, the node infers how texts compare.
            if annotation is not str or choices is None:
                self.terms["type"] = _API_TYPES[annotation]
        elif isinstance(annotation, Mapping):
            self.terms["schema"] = annotation
        elif annotation is not None:
            self.terms["schema"], self._read = _Schemas().root(annotation)
        if self.terms.get("type") == "decimal":
            self._read = float
        if isinstance(choices, str):
            raise TypeError("choices must be a list, not a string")
        listed = [] if choices is None else list(choices)
        if isinstance(choices, set | frozenset):
            # The order of a set differs between processes, and a repeated request must be the same.
            listed.sort(key=_text)
        self._choices = {_text(choice): choice for choice in listed}
        if choices is not None:
            self.terms["choices"] = listed

    def value(self, value: Any, text: str | None) -> Any:
        """Converts a typed JSON value, or raises `ValueError`. `text` is its spelling among the choices."""
        if not self._choices:
            try:
                return self._read(value)
            except (AssertionError, LookupError, TypeError) as error:
                # A dataclass may validate itself in any way.
                raise ValueError(repr(error)) from error
        spelling = text if text in self._choices else text_of(value)
        if spelling not in self._choices:
            raise ValueError(f"{spelling} is none of the choices")
        choice = self._choices[spelling]
        is_yes_or_no = isinstance(value, bool) and type(choice) is str
        return BooleanText(choice, value) if is_yes_or_no else choice


class _Shape(NamedTuple):
    """The schema of a type, and the function that builds an instance from JSON that fits it."""

    schema: Schema
    read: Callable[[Any], Any]


class _Schemas:
    """The derivation of one JSON Schema."""

    def __init__(self) -> None:
        self._definitions: Schema = {}
        self._enclosing: list[object] = []

    def root(self, annotation: object) -> _Shape:
        schema, read = self._shape(annotation, "type")
        return _Shape(schema | {"$defs": self._definitions} if self._definitions else schema, read)

    def _shape(self, annotation: Any, path: str) -> _Shape:
        origin, arguments = get_origin(annotation), get_args(annotation)
        is_class = isinstance(annotation, type)
        if is_class and annotation in _SCHEMA_TYPES:
            return _Shape({"type": _SCHEMA_TYPES[annotation]}, float if annotation is float else _unchanged)
        if (members := _members(annotation)) is not None:
            by_text = {_text(member): member for member in members}
            return _Shape({"enum": plain(members)}, lambda value: by_text[_text(value)])
        is_open_tuple = origin is tuple and arguments[1:] == (...,)
        if origin in (list, set, frozenset) or is_open_tuple:
            items, read = self._shape(arguments[0], path)
            return _Shape({"type": "array", "items": items}, lambda value: origin(map(read, value)))
        is_union = origin in (typing.Union, types.UnionType)
        if is_union and len(arguments) == 2 and types.NoneType in arguments:
            [present] = [argument for argument in arguments if argument is not types.NoneType]
            schema, read = self._shape(present, path)
            return _Shape({"anyOf": [schema, {"type": "null"}]}, lambda value: None if value is None else read(value))
        if is_model(annotation):
            return self._model(annotation, path)
        if is_class and dataclasses.is_dataclass(annotation):
            return self._dataclass(annotation, path)
        raise TypeError(
            f"{path} cannot be {annotation!r}: use bool, int, float, str, an Enum, a Literal, a list or set of one of"
            " them, a dataclass or a Pydantic model"
        )

    def _model(self, model: Any, path: str) -> _Shape:
        schema = model_schema(model)
        # References start at the root of the whole schema.
        for name, definition in schema.pop("$defs", {}).items():
            if self._definitions.setdefault(name, definition) != definition:
                raise TypeError(f"{path} uses a second type that is named {name}; rename one of them")
        return _Shape(schema, lambda value: read_model(model, value))

    def _dataclass(self, record: Any, path: str) -> _Shape:
        if record in self._enclosing:
            raise TypeError(f"{path} contains itself, and a schema cannot be recursive")
        try:
            hints = typing.get_type_hints(record)
        except NameError as error:
            raise TypeError(
                f"an annotation of {record.__name__} cannot be resolved: {error}; define that type at the top level of"
                " the module, or annotate with the type itself and not with a string"
            ) from error
        fields = dataclasses.fields(record)
        self._enclosing.append(record)
        shapes = {field.name: self._shape(hints[field.name], f"{record.__name__}.{field.name}") for field in fields}
        self._enclosing.pop()
        arguments = [field.name for field in fields if field.init]
        defaults = {field.name: _default(field) for field in fields}
        schema = {
            "type": "object",
            "properties": {name: shape.schema | (defaults[name] or {}) for name, shape in shapes.items()},
            "required": [name for name in arguments if defaults[name] is None],
            "additionalProperties": False,
        }

        def read(value: Any) -> Any:
            return record(**{name: shapes[name].read(value[name]) for name in arguments if name in value})

        return _Shape(schema, read)


def _members(annotation: object) -> list[Any] | None:
    """Returns the values of an `Enum` or a `Literal`."""
    if isinstance(annotation, type) and issubclass(annotation, enum.Enum):
        return list(annotation)
    return list(get_args(annotation)) if get_origin(annotation) is Literal else None


def _default(field: dataclasses.Field[Any]) -> Schema | None:
    """Returns the keywords that state a field's default, or `None` if a schema cannot, so that it is required."""
    factory: Any = field.default_factory
    # Another factory may return a new value each time, and a repeated request must be the same.
    default = factory() if factory in _EMPTY_FACTORIES else field.default
    if default is dataclasses.MISSING:
        return None
    if default is None:
        # An omitted field is null anyway, if it may be.
        return {}
    try:
        return {"default": json.loads(json.dumps(plain(default, is_answer=True), allow_nan=False))}
    except (TypeError, ValueError):
        return None


def _text(choice: object) -> str:
    """Returns a choice as the node stores it."""
    return text_of(plain(choice)).strip()


def _unchanged(value: Any) -> Any:
    return value
