"""The enums and booleans of a draft, on which a panel votes first. Every SDK must spell them alike."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any
from urllib.parse import unquote

from .canonical import sorted_json
from .wire import Fields

NAME_MAX = 64
MISSING = object()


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
    closed = _closed_part(data, [root], root)
    if any(_at(data, pointer) is not MISSING for pointer in pointers):
        selected = {pointer[1:]: _at(closed, pointer) for pointer in pointers}
        closed = {name: value for name, value in selected.items() if value is not MISSING}
    if not isinstance(closed, dict):
        return [] if closed is None else [*_leaves(closed, "")]
    # If the majorities of the fields exclude each other, the schema's earlier field prevails.
    ranks = {name: rank for rank, name in enumerate(root.get("properties") or {})}
    names = sorted(closed, key=lambda name: (ranks.get(name, len(ranks)), name))
    return [leaf for name in names for leaf in _leaves(closed[name], f"/{name[:NAME_MAX]}")]


def _leaves(value: Any, path: str) -> Iterator[str]:
    """A list is one leaf."""
    if not isinstance(value, dict):
        yield f"{path}={sorted_json(value)}"
        return
    for name in sorted(value):
        yield from _leaves(value[name], f"{path}/{name[:NAME_MAX]}")


def _with_defaults(value: Any, schemas: list[Any], root: Fields) -> Any:
    schemas = _applicable(schemas, value, root)
    if isinstance(value, list):
        return [_with_defaults(item, _item_schemas(schemas), root) for item in value]
    if not isinstance(value, dict):
        return value
    defaults = {
        name: rule["default"]
        for schema in reversed(schemas)
        for name, rule in (schema.get("properties") or {}).items()
        if isinstance(rule, dict) and "default" in rule
    }
    return defaults | {name: _with_defaults(item, _field_schemas(schemas, name), root) for name, item in value.items()}


def _closed_part(value: Any, schemas: list[Any], root: Fields) -> Any:
    """Returns the enums and booleans of a value in their places, or None if it has none."""
    schemas = _applicable(schemas, value, root)
    if isinstance(value, list):
        # The other items keep their positions, to which a pointer may refer.
        items = [_closed_part(item, _item_schemas(schemas), root) for item in value]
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
        branches = [branch for keyword in ("allOf", "anyOf", "oneOf") for branch in schema.get(keyword) or []]
        for branch in [_referenced(schema, root), *branches]:
            if isinstance(branch, dict) and id(branch) not in found and _fits(value, branch):
                found[id(branch)] = branch
                pending.append(branch)
    return pending


def _fits(value: Any, branch: Fields) -> bool:
    """Whether the value has the branch's required fields and constants, which tell the cases of a union apart."""
    if not isinstance(value, dict):
        return _is_listed(value, branch)
    rules = branch.get("properties") or {}
    has_required = all(name in value for name in branch.get("required") or [])
    return has_required and all(_is_listed(item, rules.get(name)) for name, item in value.items())


def _is_listed(value: Any, rule: Any) -> bool:
    if not isinstance(rule, dict):
        return True
    return value in rule.get("enum", [value]) and value == rule.get("const", value)


def _referenced(schema: Fields, root: Fields) -> Any:
    reference = schema.get("$ref")
    is_local = isinstance(reference, str) and reference.startswith("#")
    return _at(root, unquote(schema["$ref"][1:])) if is_local else None


def _item_schemas(schemas: list[Fields]) -> list[Any]:
    return [schema.get("items") for schema in schemas]


def _field_schemas(schemas: list[Fields], name: str) -> list[Any]:
    return [(schema.get("properties") or {}).get(name) for schema in schemas]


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
