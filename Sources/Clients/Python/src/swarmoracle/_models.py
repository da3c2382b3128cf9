"""Pydantic models as answers: JSON in the form of the validation schema, which the question carries."""

from __future__ import annotations

import dataclasses
import enum
import json
from collections.abc import Callable, Mapping, Set
from typing import Any


def is_model(kind: object) -> bool:
    """Whether it is a Pydantic model or a Pydantic dataclass."""
    return isinstance(kind, type) and hasattr(kind, "__pydantic_validator__")


def model_schema(kind: Any) -> dict[str, Any]:
    """Returns the validation schema, or raises `TypeError` if the model would ignore one of its properties."""
    adapter = _adapter(kind)
    schema = dict(adapter.json_schema())
    _check_aliases(adapter.core_schema, kind.__name__)
    return schema


def read_model(kind: Any, value: Any) -> Any:
    # A strict model accepts an enumeration's value only from JSON text.
    text = json.dumps(value)
    if hasattr(kind, "model_validate_json"):
        return kind.model_validate_json(text)
    return _adapter(kind).validate_json(text)


def model_json(model: Any) -> Any:
    """Returns JSON from which `read_model` restores the model, or raises `ValueError`."""
    from pydantic_core import to_jsonable_python

    kind = type(model)
    forms: tuple[Callable[[], Any], ...] = (
        lambda: to_jsonable_python(_contents(model, omits_excluded=True)),
        # Some fields, such as `Json` and `Base64Str`, can be read only from what their serializer writes.
        lambda: _adapter(kind).dump_python(model, mode="json", by_alias=True, round_trip=True),
    )
    expected = _contents(model, omits_excluded=False)
    causes = []
    for form in forms:
        try:
            value = form()
            restored = _contents(read_model(kind, value), omits_excluded=False)
        except (RuntimeError, TypeError, ValueError) as error:
            causes.append(str(error))
            continue
        if restored == expected:
            return value
        causes.append(f"{_difference(expected, restored)} would change")
    raise ValueError(
        f"a {kind.__name__} cannot be read back from its JSON: {causes[0]}; check the model's aliases, validators and"
        " excluded fields, or return a dict that fits the schema"
    )


def _adapter(kind: Any) -> Any:
    # Deferred, since the SDK does not depend on Pydantic.
    from pydantic import TypeAdapter

    return TypeAdapter(kind)


def _contents(item: Any, *, omits_excluded: bool) -> Any:
    """Returns models as dicts with the schema's names. No serializer runs, and computed fields are left out."""

    def convert(item: Any) -> Any:
        kind = type(item)
        if isinstance(item, enum.Enum):
            return convert(item.value)
        if getattr(kind, "__pydantic_root_model__", False):
            return convert(item.root)
        if is_model(kind):
            fields = getattr(kind, "model_fields", None) or getattr(kind, "__pydantic_fields__", {})
            members = {
                _property_name(name, field): getattr(item, name)
                for name, field in fields.items() if not (omits_excluded and field.exclude)
            }
            return convert((getattr(item, "__pydantic_extra__", None) or {}) | members)
        if dataclasses.is_dataclass(kind):
            return {field.name: convert(getattr(item, field.name)) for field in dataclasses.fields(item)}
        if isinstance(item, Mapping):
            return {key: convert(member) for key, member in item.items()}
        if isinstance(item, Set):
            return sorted(map(convert, item), key=repr)
        return [convert(element) for element in item] if isinstance(item, list | tuple) else item

    return convert(item)


def _property_name(name: str, field: Any) -> str:
    """Returns the name that Pydantic gives a field in the validation schema."""
    alias = field.validation_alias
    for choice in getattr(alias, "choices", [alias]):
        steps = getattr(choice, "path", [choice])
        if len(steps) == 1 and isinstance(steps[0], str):
            return steps[0]
    return name


def _check_aliases(part: Any, model: str) -> None:
    """Searches a core schema for a field that is read only from a path, which a JSON Schema cannot state."""
    if isinstance(part, dict):
        alias = part.get("validation_alias")
        if isinstance(alias, list) and not any(isinstance(path, list) and len(path) == 1 for path in alias):
            raise TypeError(f"{model} reads a field only from the AliasPath {alias}; add a name with AliasChoices")
        part = list(part.values())
    if isinstance(part, list | tuple):
        for member in part:
            _check_aliases(member, model)


def _difference(expected: Any, restored: Any) -> str:
    if isinstance(expected, dict) and isinstance(restored, dict):
        for name, member in expected.items():
            if restored.get(name) != member:
                return f"the field {name}"
    return "its value"
