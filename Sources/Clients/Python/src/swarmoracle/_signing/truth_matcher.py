"""Finds the drafts whose structured output or tool calls state a ground truth, as a node does.

A reply is a list of calls. Structured output is one call without a name, and text has none. An omitted field equals
null and an empty list, because a strict schema makes a model write out the fields that a data set omits.
"""

from __future__ import annotations

import unicodedata
from typing import Any, NamedTuple

from .canonical import NumberText, parsed, sorted_json
from .closed_fields import Omission, decision, declared_names, is_empty, omitted_labels, selected_fields
from .draft_keys import is_data, output_schema, parameters_of, pointers_of
from .wire import Fields

OMISSIONS = (Omission.UNLESS_ALONE, Omission.UNLESS_OTHERS_ARE_EMPTY, Omission.ALWAYS)


class _Part(NamedTuple):
    """The compared forms of one call."""

    tool: str
    # Tells the calls of one tool apart, if the selected fields do not.
    label: str
    # The fields at the pointers, if there are any.
    selection: str | None
    # All fields, under each rule for explanations.
    whole: dict[Omission, str]
    # Whether a field other than an explanation is written out as empty.
    has_empty_field: bool


def calls_of_output(data: Any) -> list[Fields]:
    return [{"name": "", "arguments": data}] if is_data(data) else []


def matches(truth: str, stated: list[Fields], replies: list[list[Fields]], prompt: Fields) -> list[int]:
    """Returns the indices of the right replies, the first of which is the winner. `stated` is the truth as a reply."""
    drafts = [_parts(calls, prompt) for calls in replies]
    is_named = any(call["name"] for call in stated)
    found = []
    data = stated[0]["arguments"] if stated else parsed(truth)
    for reading in [stated] if is_named else _readings(truth, data, replies, drafts, prompt):
        expected = _parts(reading, prompt)
        found += [(reading[0]["name"], index) for index, parts in enumerate(drafts) if _agree(expected, parts)]
    # Calls of different tools are different answers, even with the same arguments.
    return sorted({index for tool, index in found if tool == found[0][0]})


def _readings(
    truth: str, data: Any, replies: list[list[Fields]], drafts: list[list[_Part]], prompt: Fields
) -> list[list[Fields]]:
    """Returns the calls for which a truth without a tool's name may stand, in the order of the drafts."""
    # Beside a reply in words, "Paris" is a short answer and not the argument of a search.
    winner_calls_tool = any(call["name"] for calls in replies[:1] for call in calls)
    selecting = _tools_with_selection([part for parts in drafts for part in parts])
    fields = [_only_field(calls, prompt) for calls in replies]
    literals = _literals(data, [value for field in fields for value in field.values()])
    readings = []
    for calls, parts, field in zip(replies, drafts, fields, strict=True):
        if not calls:
            continue
        call = calls[0]
        is_whole = _may_be_arguments(data, call, prompt)
        stated = [data] if is_whole else []
        omits_compared = call["name"] in selecting and not parts[0].selection
        if field and not omits_compared and (winner_calls_tool or not call["name"]):
            [(name, value)] = field.items()
            if not is_whole or _may_also_be_value(data, name, call, prompt):
                stated.append({name: _value_like(value, truth)})
            stated += [{name: literal} for literal in literals]
        readings += [[call | {"arguments": arguments}] for arguments in stated]
    # A data set may have further fields, which do not matter if others are compared.
    fits_a_call = any(_may_be_arguments(data, calls[0], prompt) for calls in replies if calls)
    for call in replies[0][:1] if replies and not fits_a_call else []:
        if _selection(data, _schema(call, prompt), pointers_of(prompt), fills_nulls=False):
            readings.append([call | {"arguments": data}])
    return readings


def _only_field(calls: list[Fields], prompt: Fields) -> Fields:
    """Returns the compared field of a single call, if it has just one."""
    if len(calls) != 1:
        return {}
    decided = _compared(calls[0]["arguments"], _schema(calls[0], prompt), pointers_of(prompt))
    return decided if isinstance(decided, dict) and len(decided) == 1 else {}


def _literals(data: Any, values: list[Any]) -> list[bool | None]:
    """Returns what a truth stands for whatever the type of a draft's value.

    That is null, or a boolean that a data set has written as 0 or 1 if no draft has a number.
    """
    if data is None:
        return [None]
    types = {*map(type, values)}
    means_boolean = bool in types and types.isdisjoint({int, float, NumberText})
    return [bool(data)] if means_boolean and type(data) is int and data in (0, 1) else []


def _may_be_arguments(data: Any, call: Fields, prompt: Fields) -> bool:
    """Returns whether data can be all the arguments of a call like this one."""
    if not isinstance(data, dict):
        return isinstance(data, list) and isinstance(call["arguments"], list)
    if not _has_unknown_field(data, call, prompt):
        return True
    if call["name"]:
        return False
    pointers = pointers_of(prompt)
    return not pointers or bool(_selection(data, _schema(call, prompt), pointers, fills_nulls=False))


def _may_also_be_value(data: Any, name: str, call: Fields, prompt: Fields) -> bool:
    """A field that the schema does not declare may be a wrapper that the model has made up."""
    is_declared = name in declared_names(call["arguments"], _schema(call, prompt))
    return is_declared and isinstance(data, dict) and _has_unknown_field(data, call, prompt)


def _has_unknown_field(data: Fields, call: Fields, prompt: Fields) -> bool:
    given = call["arguments"] if isinstance(call["arguments"], dict) else {}
    known = declared_names(call["arguments"], _schema(call, prompt)).union(given)
    return not known.issuperset(data)


def _compared(data: Any, schema: Any, pointers: list[str]) -> Any:
    given = selected_fields(data, schema, pointers)
    return given or _selection(data, schema, pointers) or decision(data, schema, [])


def _agree(truth: list[_Part], draft: list[_Part]) -> bool:
    """A call with no field at the pointers has omitted them if the other side has one.

    If neither has, the calls are compared whole, or a misspelled pointer would make every draft right.
    """
    tools = _tools_with_selection(truth + draft)

    def key(parts: list[_Part], omission: Omission) -> list[tuple[str, str, str]]:
        return sorted(
            (part.tool, part.label, part.selection or ("{}" if part.tool in tools else part.whole[omission]))
            for part in parts
        )

    # The truth decides whether explanations count: they do where it has nothing else.
    omission = Omission.ALWAYS if any(part.has_empty_field for part in truth) else Omission.UNLESS_OTHERS_ARE_EMPTY
    return key(truth, Omission.UNLESS_ALONE) in (key(draft, Omission.UNLESS_ALONE), key(draft, omission))


def _tools_with_selection(parts: list[_Part]) -> set[str]:
    return {part.tool for part in parts if part.selection}


def _parts(calls: list[Fields], prompt: Fields) -> list[_Part]:
    pointers = pointers_of(prompt)
    parts = []
    for tool in {call["name"] for call in calls}:
        schema = _schema({"name": tool}, prompt)
        group = [call["arguments"] for call in calls if call["name"] == tool]
        for label, data in zip(omitted_labels(group, schema, pointers) or [""] * len(group), group, strict=True):
            fields = _selection(data, schema, pointers)
            decisions = {omission: decision(data, schema, [], omission) for omission in OMISSIONS}
            whole = {omission: _text(decided) for omission, decided in decisions.items()}
            has_empty_field = not fields and _has_empty_field(decisions[Omission.ALWAYS])
            parts.append(_Part(tool, label, _text(fields) if fields else None, whole, has_empty_field))
    return parts


def _selection(data: Any, schema: Any, pointers: list[str], *, fills_nulls: bool = True) -> Fields:
    """Returns the fields at the pointers, by default with null for those that only the schema has."""
    # A result lists a nested field under its pointer, and a truth may be copied from there.
    paths = [pointer[1:] for pointer in pointers if "/" in pointer[1:] or "~" in pointer]
    if isinstance(data, dict) and any(path in data for path in paths):
        return data
    return selected_fields(data, schema, pointers, fills_nulls=fills_nulls)


def _schema(call: Fields, prompt: Fields) -> Any:
    return parameters_of(call, prompt) if call["name"] else output_schema(prompt)


def _text(data: Any) -> str:
    """A node compares strings by Unicode canonical equivalence."""
    return unicodedata.normalize("NFC", sorted_json(_without_empty_fields(data)))


def _value_like(other: Any, text: str) -> Any:
    """Reads a text as a value of the same JSON type as another."""
    value = parsed(text.lower() if isinstance(other, bool) else text)
    return text if type(other) is str and type(value) is not str else value


def _has_empty_field(data: Any) -> bool:
    return sorted_json(_without_empty_fields(data)) != sorted_json(data)


def _without_empty_fields(data: Any) -> Any:
    if isinstance(data, list):
        return [*map(_without_empty_fields, data)]
    if not isinstance(data, dict):
        return data
    return {name: _without_empty_fields(value) for name, value in data.items() if not is_empty(value)}
