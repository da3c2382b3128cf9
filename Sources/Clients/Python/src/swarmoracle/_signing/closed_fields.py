"""The enums and booleans of a draft, on which a panel votes first. Every SDK must spell them alike."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any
from urllib.parse import unquote

from .canonical import sorted_json
from .wire import Fields

NAME_MAX = 64
MISSING = object()
# A recursive schema can have defaults without end.
DEFAULTS_DEPTH_MAX = 3
TYPES = {dict: "object", list: "array", str: "string", bool: "boolean", int: "integer", float: "number"}


def closed_fields(prompt: Fields, draft: Fields) -> list[str]:
    """Returns each enum and boolean as `path=value`. Those of a tool call start with the tool's name."""
    pointers = prompt["swarm"].get("compare") or []
    if "toolCalls" not in draft:
        schema = ((prompt.get("response_format") or {}).get("json_schema") or {}).get("schema")
        return _fields(draft["content"], schema, pointers) if prompt.get("response_format") else []
    functions = [tool.get("function") or {} for tool in prompt.get("tools") or []]
    schemas = {function.get("name"): function.get("parameters") for function in functions}
    calls = [
        [call["name"] + field for field in _fields(call.get("arguments") or {}, schemas.get(call["name"]), pointers)]
        for call in draft["toolCalls"]
    ]
    return [field for call in sorted(calls) for field in call]


def _fields(data: Any, schema: Any, pointers: list[str]) -> list[str]:
    try:
        data = json.loads(data) if isinstance(data, str) else data
    except ValueError:
        return []
    root = schema if isinstance(schema, dict) else {}
    data = _with_defaults(data, [root], root)
    if any(_at(data, pointer) is not MISSING for pointer in pointers):
        everything = _closed_part(data, [root], root)
        selected = {pointer[1:]: _at(everything, pointer) for pointer in pointers}
        closed = {name: value for name, value in selected.items() if value is not MISSING}
    else:
        closed = _closed_part(_without_steps(data), [root], root)
    if not isinstance(closed, dict):
        return [] if closed is None else [*_leaves(closed, "")]
    # If the majorities of the fields exclude each other, the schema's earlier field prevails.
    ranks = {name: rank for rank, name in enumerate(_properties(root))}
    names = sorted(closed, key=lambda name: (ranks.get(name, len(ranks)), name))
    return [leaf for name in names for leaf in _leaves(closed[name], f"/{name[:NAME_MAX]}")]


def _leaves(value: Any, path: str) -> Iterator[str]:
    """A list is one leaf."""
    if not isinstance(value, dict):
        yield f"{path}={sorted_json(value)}"
        return
    for name in sorted(value):
        yield from _leaves(value[name], f"{path}/{name[:NAME_MAX]}")


def _without_steps(value: Any) -> Any:
    """Drops the lists of steps that only explain an answer."""
    if isinstance(value, list):
        return [*map(_without_steps, value)]
    if not isinstance(value, dict):
        return value
    has_answer = any(_words(name)[-1:] == ["answer"] for name in value)

    def explains(name: str) -> bool:
        words = _words(name)
        return words[-1:] == ["steps"] and isinstance(value[name], list) and (has_answer or words[0] == "reasoning")

    return {name: _without_steps(item) for name, item in value.items() if not explains(name)} or value


def _words(name: str) -> list[str]:
    return re.findall(r"[^\W\d_]+", re.sub(r"(?<=[a-z])(?=[A-Z])", " ", name).lower())


def _with_defaults(value: Any, schemas: list[Any], root: Fields, depth: int = 0) -> Any:
    schemas = _applicable(schemas, value, root)
    if isinstance(value, list):
        return [_with_defaults(item, _item_schemas(schemas, index), root, depth) for index, item in enumerate(value)]
    if not isinstance(value, dict) or depth == DEFAULTS_DEPTH_MAX:
        return value
    defaults = {
        name: rule["default"]
        for schema in reversed(schemas)
        for name, rule in _properties(schema).items()
        if isinstance(rule, dict) and "default" in rule
    }
    return {
        name: _with_defaults(item, _field_schemas(schemas, name), root, depth + (name not in value))
        for name, item in (defaults | value).items()
    }


def _closed_part(value: Any, schemas: list[Any], root: Fields) -> Any:
    """Returns the enums and booleans of a value in their places, or None if it has none."""
    schemas = _applicable(schemas, value, root)
    if isinstance(value, list):
        # The other items keep their positions, to which a pointer may refer.
        items = [_closed_part(item, _item_schemas(schemas, index), root) for index, item in enumerate(value)]
        return items if any(item is not None for item in items) else None
    if isinstance(value, dict):
        parts = {name: _closed_part(item, _field_schemas(schemas, name), root) for name, item in value.items()}
        return {name: part for name, part in parts.items() if part is not None} or None
    is_closed = isinstance(value, bool) or any("enum" in schema or "const" in schema for schema in schemas)
    return value if is_closed else None


def _applicable(schemas: list[Any], value: Any, root: Fields) -> list[Fields]:
    """Returns the schemas and those of their branches that fit the value, each once."""
    found = {id(schema): schema for schema in schemas if isinstance(schema, dict)}
    pending = [*found.values()]
    for schema in pending:
        branches = [branch for keyword in ("allOf", "anyOf", "oneOf") for branch in _list(schema, keyword)]
        for branch in [_referenced(schema, root), *branches]:
            if isinstance(branch, dict) and id(branch) not in found and _fits(value, branch):
                found[id(branch)] = branch
                pending.append(branch)
    return pending


def _fits(value: Any, branch: Fields) -> bool:
    """Whether the value has the branch's required fields, types and constants, which tell a union's cases apart."""
    if not isinstance(value, dict):
        return _is_allowed(value, branch)
    has_required = all(name in value for name in _list(branch, "required") if isinstance(name, str))
    return has_required and all(_is_allowed(item, _properties(branch).get(name)) for name, item in value.items())


def _is_allowed(value: Any, rule: Any) -> bool:
    if not isinstance(rule, dict):
        return True
    own = TYPES.get(type(value), "null")
    types = _list(rule, "type") or [rule.get("type", own)]
    has_type = own in types or (own == "integer" and "number" in types)
    return has_type and value in (_list(rule, "enum") or [value]) and value == rule.get("const", value)


def _referenced(schema: Fields, root: Fields) -> Any:
    reference = schema.get("$ref")
    is_local = isinstance(reference, str) and reference.startswith("#")
    return _at(root, unquote(schema["$ref"][1:])) if is_local else None


def _item_schemas(schemas: list[Fields], index: int) -> list[Any]:
    return [(_list(schema, "prefixItems")[index : index + 1] or [schema.get("items")])[0] for schema in schemas]


def _field_schemas(schemas: list[Fields], name: str) -> list[Any]:
    return [_properties(schema).get(name, schema.get("additionalProperties")) for schema in schemas]


def _properties(schema: Fields) -> Fields:
    properties = schema.get("properties")
    return properties if isinstance(properties, dict) else {}


def _list(schema: Fields, keyword: str) -> list[Any]:
    items = schema.get(keyword)
    return items if isinstance(items, list) else []


def _at(value: Any, pointer: str) -> Any:
    """Returns the value at a JSON pointer, or MISSING."""
    for token in pointer.split("/")[1:]:
        name = token.replace("~1", "/").replace("~0", "~")
        if isinstance(value, list):
            value = {str(index): item for index, item in enumerate(value)}
        if not isinstance(value, dict) or name not in value:
            return MISSING
        value = value[name]
    return value
