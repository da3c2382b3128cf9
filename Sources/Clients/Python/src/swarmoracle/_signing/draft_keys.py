"""The keys of structured output and tool calls. They are spelled as a node spells them, so that all members agree."""

from __future__ import annotations

import json
import re
from typing import Any

from .canonical import compact, parsed, sorted_json
from .closed_fields import decision, omitted_labels, selected_fields
from .wire import Fields

FIELDS_BYTES_MAX = 16 << 10
FIELDS_DEPTH_MAX = 32
LONE_SURROGATE = re.compile("[\ud800-\udfff]")


def compared_fields(prompt: Fields, draft: Fields) -> Fields:
    """Returns a draft's key, its compared fields and the pointers that it lacks; none unless it is JSON data."""
    pointers = pointers_of(prompt)
    # As they are stored, with tuples as lists.
    calls = calls_in(parsed(compact(draft.get("toolCalls"))))
    parts = [(call["arguments"], parameters_of(call, prompt)) for call in calls]
    if "toolCalls" not in draft and "value" not in draft and prompt.get("response_format"):
        parts = [(parsed(draft["content"]), output_schema(prompt))]
    if not parts or not all(is_data(data) for data, _ in parts):
        return {}
    decided = decision(*parts[0], pointers)
    key = _calls_key(calls, prompt) if calls else sorted_json(decided)
    if LONE_SURROGATE.search(key):
        return {}
    compared: Fields = {"comparedAs": key}
    if len(parts) == 1 and _can_be_listed(decided):
        compared["fields"] = json.loads(sorted_json(decided))
    names = {name for data, schema in parts for name in selected_fields(data, schema, pointers)}
    if unmatched := [pointer for pointer in pointers if pointer[1:] not in names]:
        compared["unmatched"] = unmatched
    return compared


def imitation_key(draft: Fields) -> Fields:
    """Returns a key that keeps a text which imitates a tool call from agreeing with it; none for any other draft."""
    key = draft.get("comparedAs", draft.get("content"))
    return {"comparedAs": f"text {key}"} if str(key).endswith("})") else {}


def _calls_key(calls: list[Fields], prompt: Fields) -> str:
    """Returns the key of tool calls, in any order."""
    pointers = pointers_of(prompt)
    keys = []
    for tool in {call["name"] for call in calls}:
        schema = parameters_of({"name": tool}, prompt)
        group = [call["arguments"] for call in calls if call["name"] == tool]
        labels = omitted_labels(group, schema, pointers) or [""] * len(group)
        for label, arguments in zip(labels, group, strict=True):
            keys.append(f"{label}{tool}({sorted_json(decision(arguments, schema, pointers))})")
    return " ".join(sorted(keys))


def calls_in(data: Any) -> list[Fields]:
    """Returns the calls in a draft's form or OpenAI's; none if it is other data."""
    items = data.get("tool_calls", [data]) if isinstance(data, dict) else data
    if not isinstance(items, list):
        return []
    functions = [item.get("function", item) for item in items if isinstance(item, dict)]
    calls = [call for call in functions if isinstance(call, dict) and isinstance(call.get("name"), str)]
    if len(calls) < len(items) or not all("arguments" in call for call in calls):
        return []
    # Some servers leave the arguments of a tool without parameters empty.
    empty = "", None
    return [call | {"arguments": {} if call["arguments"] in empty else parsed(call["arguments"])} for call in calls]


def is_data(value: Any) -> bool:
    return isinstance(value, (dict, list))


def output_schema(prompt: Fields) -> Any:
    return ((prompt.get("response_format") or {}).get("json_schema") or {}).get("schema")


def pointers_of(prompt: Fields) -> list[str]:
    return (prompt.get("swarm") or {}).get("compare") or []


def parameters_of(call: Fields, prompt: Fields) -> Any:
    functions = [tool.get("function") or {} for tool in prompt.get("tools") or []]
    return next((function.get("parameters") for function in functions if function.get("name") == call["name"]), None)


def _can_be_listed(decided: Any) -> bool:
    """A stored text cannot hold a number that a float rounds."""
    text = sorted_json(decided)
    is_small = len(text.encode()) <= FIELDS_BYTES_MAX and _depth(decided) <= FIELDS_DEPTH_MAX
    return isinstance(decided, dict) and is_small and sorted_json(json.loads(text)) == text


def _depth(value: Any) -> int:
    if not is_data(value):
        return 0
    return 1 + max(map(_depth, value.values() if isinstance(value, dict) else value), default=0)
