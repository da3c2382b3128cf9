"""The enums and booleans of a draft, on which a panel votes first. Every SDK must spell them alike."""

from __future__ import annotations

import json
import re
from enum import Enum, auto
from typing import Any, NamedTuple
from urllib.parse import unquote

from .canonical import NumberText, sorted_json
from .wire import Fields

# The fields that a draft's record has room for, beside its set of tools.
VOTED_MAX = 64
NAME_MAX = 64
LABEL_MAX = 200
LABEL_VALUES_MAX = 4
EXPLANATORY_WORDS = {
    "reason", "reasons", "reasoning", "explanation", "explanations", "rationale", "justification",
    "thought", "thoughts", "thinking", "scratchpad",
}  # fmt: skip
WORKING_WORDS = {"reasoning", "thinking", "thought", "work", "working", "solution", "calculation", "intermediate"}
MISSING = object()
# A recursive schema can have defaults without end.
DEFAULTS_DEPTH_MAX = 3
BRANCH_DEPTH_MAX = 8
TYPES = {
    dict: "object", list: "array", str: "string", bool: "boolean", int: "integer", float: "number",
    NumberText: "number",
}  # fmt: skip


def closed_fields(prompt: Fields, draft: Fields) -> list[str]:
    """Returns each enum and boolean as `path=value`. Those of a tool call start with the tool's name."""
    pointers = prompt["swarm"].get("compare") or []
    fields = _ClosedFields()
    if "toolCalls" in draft:
        functions = [tool.get("function") or {} for tool in prompt.get("tools") or []]
        schemas = {function.get("name"): function.get("parameters") for function in functions}
        for tool in sorted({call["name"] for call in draft["toolCalls"]}):
            calls = [call.get("arguments") or {} for call in draft["toolCalls"] if call["name"] == tool]
            fields.add_calls([_part(arguments, schemas.get(tool), pointers) for arguments in calls], tool)
    elif prompt.get("response_format"):
        schema = (prompt["response_format"].get("json_schema") or {}).get("schema")
        fields.add(_part(draft["content"], schema, pointers), "")
    return fields.all()


class Omission(Enum):
    """When a decision leaves out the explanations of an object. If there is nothing else, they were asked for."""

    NEVER = auto()
    UNLESS_ALONE = auto()
    UNLESS_OTHERS_ARE_EMPTY = auto()
    ALWAYS = auto()


def decision(data: Any, schema: Any, pointers: list[str], omission: Omission = Omission.UNLESS_ALONE) -> Any:
    """Returns the fields that the pointers select, or else all but the explanations, with the schema's defaults."""
    root = schema if isinstance(schema, dict) else {}
    selected = selected_fields(data, schema, pointers)
    return selected or _Decision(root, omission, fills_nulls=False).of(data, root)


def is_empty(value: Any) -> bool:
    """Returns whether a value says no more than an omitted field."""
    return value in (None, [])


def selected_fields(data: Any, schema: Any, pointers: list[str], *, fills_nulls: bool = False) -> Fields:
    """Returns the fields that the pointers select, by pointer."""
    if not pointers:
        return {}
    root = schema if isinstance(schema, dict) else {}
    return _selected(_Decision(root, Omission.NEVER, fills_nulls).of(data, root), pointers)


def declared_names(data: Any, schema: Any) -> set[str]:
    """Returns the names of the fields that the schema declares for an object."""
    root = schema if isinstance(schema, dict) else {}
    return {name for branch in _applicable([root], data, root) for name in _properties(branch)}


def omitted_labels(calls: list[Any], schema: Any, pointers: list[str]) -> list[str]:
    """Returns a label for the arguments of each call, if the pointers select different verdicts but no identifier."""
    parts = [_part(arguments, schema, pointers) for arguments in calls]
    selects_identifier = any(_identifying_values(_Part(part.data, part.closed)) for part in parts)
    verdicts = {sorted_json(part.closed) for part in parts}
    needs_labels = pointers and len(verdicts) > 1 and not selects_identifier
    return _labels([*map(_identifying_values, parts)], length_max=None) if needs_labels else []


class _Decision(NamedTuple):
    """The rules by which the compared part of a value is derived."""

    root: Fields
    omission: Omission
    fills_nulls: bool

    def of(self, value: Any, schema: Any, depth: int = 0) -> Any:
        schemas = _applicable([schema], value, self.root)
        if isinstance(value, list):
            rule = next((branch["items"] for branch in schemas if "items" in branch), None)
            return [self.of(item, rule, depth) for item in value]
        if not isinstance(value, dict) or depth == DEFAULTS_DEPTH_MAX:
            return value
        rules = {name: rule for branch in reversed(schemas) for name, rule in _properties(branch).items()}
        fields = (dict.fromkeys(rules) if self.fills_nulls else {}) | _defaults(schemas) | value
        names = [name for name in fields if not self._omits(name, fields, rules.get(name))]
        decided = {name: self.of(fields[name], rules.get(name), depth + (name not in value)) for name in names}
        keeps_explanations = {
            Omission.UNLESS_ALONE: not decided,
            Omission.UNLESS_OTHERS_ARE_EMPTY: all(map(is_empty, decided.values())),
        }
        return fields if keeps_explanations.get(self.omission) else decided

    def _omits(self, name: str, fields: Fields, rule: Any) -> bool:
        if self.omission is Omission.NEVER:
            return False
        return _is_worked_steps(name, fields) or (_is_explanation(name, fields[name]) and not self._is_enumerated(rule))

    def _is_enumerated(self, rule: Any, depth: int = 0) -> bool:
        if not isinstance(rule, dict) or depth == BRANCH_DEPTH_MAX:
            return False
        inner = [*_branches(rule, self.root), rule.get("items")]
        is_closed = any(keyword in rule for keyword in ("enum", "const", "pattern"))
        return is_closed or any(self._is_enumerated(branch, depth + 1) for branch in inner)


def _is_explanation(name: str, value: Any) -> bool:
    words = _words(name)
    is_text = value is None or all(isinstance(item, str) for item in (value if isinstance(value, list) else [value]))
    is_short = isinstance(value, str) and len(re.findall("[^ ]+", value)) < 3
    is_label = len(words) > 1 and words[-1] == "reason" and is_short
    return _is_explanatory(name) and is_text and not is_label


class _Part(NamedTuple):
    """A value, and its enums and booleans in their places, or None if it has none."""

    data: Any
    closed: Any
    # The object that pointers have selected it from.
    whole: _Part | None = None


class _Kind(Enum):
    VALUE = auto()
    EMPTY = auto()
    ITEM = auto()


class _ClosedFields:
    """A list is one field. Items follow all fields: each string of a list, and each field of an object or a call."""

    def __init__(self) -> None:
        self.kinds: dict[str, _Kind] = {}

    def all(self) -> list[str]:
        """Empty fields, which are kept all or not at all, and items take only the room that values leave."""
        items = [text for text, kind in self.kinds.items() if kind is _Kind.ITEM]
        has_room = len(self.kinds) - len(items) <= VOTED_MAX
        kept = {_Kind.VALUE, _Kind.EMPTY} if has_room else {_Kind.VALUE}
        fields = [text for text, kind in self.kinds.items() if kind in kept]
        return fields + items[: max(VOTED_MAX - len(fields), 0)]

    def add(self, part: _Part, path: str) -> None:
        if isinstance(part.closed, dict):
            for name, closed in part.closed.items():
                self.add(_Part(part.data.get(name), closed), f"{path}/{name[:NAME_MAX]}")
        elif part.closed is not None:
            elements = part.closed if isinstance(part.closed, list) else []
            self._add_items([[_label([element]) + path] for element in elements if isinstance(element, str)])
            self._add_objects([*map(_Part, part.data, elements)] if elements else [], path)
            self.kinds[f"{path}={sorted_json(part.closed)}"] = _Kind.EMPTY if part.closed == [] else _Kind.VALUE

    def add_calls(self, calls: list[_Part], tool: str) -> None:
        self._add_objects(calls, tool)
        lists = []
        for call in calls:
            fields = _ClosedFields()
            fields.add(call, tool)
            lists.append(fields.kinds)
        for kinds in sorted(lists, key=list):
            self.kinds |= dict.fromkeys(kinds, _Kind.ITEM) if len(calls) > 1 else kinds

    def _add_objects(self, objects: list[_Part], path: str) -> None:
        """Without other values, as in a checklist, their first enum may tell objects apart."""
        open_labels = _labels([*map(_identifying_values, objects)])
        enum_labels = _labels([*map(_first_enum, objects)]) if len(objects) > 1 else []
        items = []
        for index, label in enumerate(open_labels or enum_labels):
            fields = _ClosedFields()
            fields.add(objects[index], path)
            texts = [label + text for text, kind in fields.kinds.items() if kind is not _Kind.ITEM]
            items.append(texts if open_labels else texts[1:])
        self._add_items(items)

    def _add_items(self, items: list[list[str]]) -> None:
        """Adds the first item of every element, then the second."""
        ranked = sorted(pair for texts in items for pair in enumerate(texts))
        self.kinds |= {text: _Kind.ITEM for _, text in ranked}


def _part(data: Any, schema: Any, pointers: list[str]) -> _Part:
    try:
        data = json.loads(data) if isinstance(data, str) else data
    except ValueError:
        return _Part(None, None)
    root = schema if isinstance(schema, dict) else {}
    data = _with_defaults(data, [root], root)
    selected = _selected(data, pointers)
    parts = _selected(_closed_part(data, [root], root, omits_steps=False), pointers)
    closed = {name: part for name, part in parts.items() if part is not None}
    whole = _Part(data, _closed_part(data, [root], root, omits_steps=True))
    return _Part(selected, closed, whole) if selected or closed else whole


def _selected(data: Any, pointers: list[str]) -> Fields:
    values = {pointer[1:]: _at(data, pointer) for pointer in pointers}
    return {name: value for name, value in values.items() if value is not MISSING}


def _labels(identifiers: list[list[Any]], length_max: int | None = LABEL_MAX) -> list[str]:
    """Returns the fewest leading values that tell objects apart, if there are any."""
    for count in range(1, LABEL_VALUES_MAX + 1):
        labels = [sorted_json(own[:count])[:length_max] for own in identifiers]
        if all(identifiers) and len(set(labels)) == len(labels):
            return labels
    return []


def _label(values: list[Any]) -> str:
    return sorted_json(values)[:LABEL_MAX]


def _identifying_values(part: _Part) -> list[Any]:
    """Returns an object's strings and integers, without its enums and explanations."""
    if not isinstance(part.data, dict):
        return []
    closed = part.closed or {}
    values = [value for name, value in part.data.items() if name not in closed and not _is_explanatory(name)]
    own = [value for value in values if type(value) in (str, int) or (type(value) is float and value.is_integer())]
    return _identifying_values(part.whole) if part.whole and not own else own


def _first_enum(part: _Part) -> list[Any]:
    values = [*part.closed.values()] if isinstance(part.closed, dict) else []
    return [value for value in values[:1] if isinstance(value, str)]


def _is_explanatory(name: str) -> bool:
    words = _words(name)
    return bool(words) and (words[-1] in EXPLANATORY_WORDS or words == ["thought", "process"])


def _is_worked_steps(name: str, fields: Fields) -> bool:
    """Whether a field is a list of steps that only explain an answer."""
    words = _words(name)
    if words[-1:] != ["steps"] or len(fields) < 2 or not isinstance(fields.get(name), list):
        return False
    if len(words) > 1 and words[0] not in WORKING_WORDS:
        return False
    return words[0] == "reasoning" or any(_words(other)[-1:] == ["answer"] for other in fields)


def _words(name: str) -> list[str]:
    return re.findall(r"[^\W\d_]+", re.sub(r"(?<=[a-z])(?=[A-Z])", " ", name).lower())


def _with_defaults(value: Any, schemas: list[Any], root: Fields, depth: int = 0) -> Any:
    """Fills in defaults, and puts fields in the schema's order and then by name."""
    schemas = _applicable(schemas, value, root)
    if isinstance(value, list):
        return [_with_defaults(item, _item_schemas(schemas, index), root, depth) for index, item in enumerate(value)]
    if not isinstance(value, dict) or depth == DEFAULTS_DEPTH_MAX:
        return value
    members = _defaults(schemas) | value
    order = dict.fromkeys([*(name for schema in schemas for name in _properties(schema)), *sorted(members)])
    return {
        name: _with_defaults(members[name], _field_schemas(schemas, name), root, depth + (name not in value))
        for name in order
        if name in members
    }


def _defaults(schemas: list[Fields]) -> Fields:
    return {
        name: rule["default"]
        for schema in reversed(schemas)
        for name, rule in _properties(schema).items()
        if isinstance(rule, dict) and "default" in rule
    }


def _closed_part(value: Any, schemas: list[Any], root: Fields, *, omits_steps: bool) -> Any:
    """Returns the enums and booleans of a value in their places, or None if it has none.

    A field for them that is omitted, null or empty is `[]`, since that too can be the majority's choice.
    """
    schemas = _applicable(schemas, value, root)

    def field(name: str) -> Any:
        rules = _field_schemas(schemas, name)
        if is_empty(value.get(name)):
            return [] if _has_closed_part(rules, root) else None
        return _closed_part(value[name], rules, root, omits_steps=omits_steps)

    if isinstance(value, list):
        # The other items keep their positions, to which a pointer may refer.
        items = [
            _closed_part(item, _item_schemas(schemas, index), root, omits_steps=omits_steps)
            for index, item in enumerate(value)
        ]
        return items if any(item is not None for item in items) else None
    if isinstance(value, dict):
        names = dict.fromkeys([*(name for schema in schemas for name in _properties(schema)), *value])
        parts = {name: field(name) for name in names if not (omits_steps and _is_worked_steps(name, value))}
        return {name: part for name, part in parts.items() if part is not None} or None
    is_closed = isinstance(value, bool) or any("enum" in schema or "const" in schema for schema in schemas)
    return value if is_closed else None


def _has_closed_part(schemas: list[Any], root: Fields) -> bool:
    """Whether the schemas allow an enum or a boolean anywhere."""
    pending = [schema for schema in schemas if isinstance(schema, dict)]
    seen = {*map(id, pending)}
    for schema in pending:
        if "enum" in schema or "const" in schema or "boolean" in (_list(schema, "type") or [schema.get("type")]):
            return True
        for branch in [*_branches(schema, root), *_properties(schema).values(), schema.get("items")]:
            if isinstance(branch, dict) and id(branch) not in seen:
                seen.add(id(branch))
                pending.append(branch)
    return False


def _branches(schema: Fields, root: Fields) -> list[Any]:
    cases = [branch for keyword in ("allOf", "anyOf", "oneOf") for branch in _list(schema, keyword)]
    return [_referenced(schema, root), *cases]


def _applicable(schemas: list[Any], value: Any, root: Fields) -> list[Fields]:
    """Returns the schemas and those of their branches that fit the value, each once."""
    found = {id(schema): schema for schema in schemas if isinstance(schema, dict)}
    pending = [*found.values()]
    for schema in pending:
        for branch in _branches(schema, root):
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
    def rule(schema: Fields) -> Any:
        prefix = _list(schema, "prefixItems") or _list(schema, "items")
        return prefix[index] if index < len(prefix) else schema.get("items")

    return [*map(rule, schemas)]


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
