"""The key of a ground truth. Members may normalize their answers, so it is that of a draft that states the truth."""

from __future__ import annotations

import json
from typing import Any

from .canonical import sorted_json
from .closed_fields import closed_fields, decision
from .wire import Fields


def truth_keys(truth: str, prompt: Fields, drafts: list[Fields]) -> list[str]:
    """Returns the distinct keys of the drafts that state a truth, in their order, or else the truth itself."""
    stating = [draft for draft in drafts if draft.get("value") == truth]
    stating = stating or [one for one in drafts if one.get("content") == truth or _has_decision(one, truth, prompt)]
    keys = (draft.get("comparedAs") or draft.get("content") or truth for draft in stating)
    return list(dict.fromkeys(keys)) or [truth]


def _has_decision(draft: Fields, truth: str, prompt: Fields) -> bool:
    """Returns whether a truth is JSON that equals a draft's output or tool calls in all compared fields."""
    data = _parsed(truth)
    if not isinstance(data, (dict, list)):
        return False
    pointers = (prompt.get("swarm") or {}).get("compare") or []
    if calls := _calls(draft.get("toolCalls")):
        stated = _calls(data) or [calls[0] | {"arguments": data}]
        return _decisions(stated, prompt, pointers) == _decisions(calls, prompt, pointers)
    schema = ((prompt.get("response_format") or {}).get("json_schema") or {}).get("schema")
    output = _parsed(draft.get("content"))
    return sorted_json(decision(data, schema, pointers)) == sorted_json(decision(output, schema, pointers))


def _decisions(calls: list[Fields], prompt: Fields, pointers: list[str]) -> list[str]:
    functions = [tool.get("function") or {} for tool in prompt.get("tools") or []]
    schemas = {function.get("name"): function.get("parameters") for function in functions}
    decisions = [[call["name"], decision(call["arguments"], schemas.get(call["name"]), pointers)] for call in calls]
    # Approving A and rejecting B differs from the reverse, even if only the verdicts are compared.
    is_labelled = len(calls) > 1 and pointers
    return sorted(map(sorted_json, decisions)) + (closed_fields(prompt, {"toolCalls": calls}) if is_labelled else [])


def _calls(data: Any) -> list[Fields]:
    """Returns the calls in a draft's form or OpenAI's; none if it is other data."""
    items = data.get("tool_calls", [data]) if isinstance(data, dict) else data
    if not isinstance(items, list):
        return []
    functions = [item.get("function", item) for item in items if isinstance(item, dict)]
    calls = [call for call in functions if isinstance(call, dict) and isinstance(call.get("name"), str)]
    return calls if len(calls) == len(items) and all("arguments" in call for call in calls) else []


def _parsed(value: Any) -> Any:
    try:
        return json.loads(value) if isinstance(value, str) else value
    except (ValueError, RecursionError):
        return value
