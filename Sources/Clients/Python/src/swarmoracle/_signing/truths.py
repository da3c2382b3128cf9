"""The keys of a ground truth. Members may normalize their answers, so they are those of the drafts that state it."""

from __future__ import annotations

import json
from typing import Any

from .canonical import sorted_json
from .closed_fields import closed_fields, decision
from .statements import TOOLS, TYPED, request_kind
from .wire import Fields

ALIASES_MAX = 64


def accepted_keys(truths: list[str], prompt: Fields, drafts: list[Fields]) -> dict[str, str]:
    """Returns the truth of each right key. The record keeps the first, which is the first draft's if that is right."""
    accepted: dict[str, str] = {}
    spellings: dict[str, str] = {}
    for truth in truths:
        key, *others = truth_keys(truth, prompt, drafts) or [truth]
        accepted.setdefault(key, truth)
        spellings |= dict.fromkeys(others, truth)
    # Only a swarm that votes on fields is known to accept aliases.
    if (prompt.get("swarm") or {}).get("fieldVote"):
        accepted |= {key: truth for key, truth in spellings.items() if key not in accepted}
    first = _key(drafts[0]) if drafts else None
    return dict(sorted(accepted.items(), key=lambda item: item[0] != first)[: 1 + ALIASES_MAX])


def truth_keys(truth: str, prompt: Fields, texts: list[Fields]) -> list[str]:
    """Returns the distinct keys of the drafts that state a truth, in their order."""
    drafts = [text for text in texts if isinstance(text.get("content"), str) or _calls(text.get("toolCalls"))]
    if request_kind(prompt) == TOOLS and _parsed(truth) in ([], {"tool_calls": []}):
        return list(dict.fromkeys(_key(draft) for draft in drafts if not _calls(draft.get("toolCalls"))))
    if not (stating := _stating_drafts(truth, prompt, drafts)):
        return []
    compared = _compared(stating[0], prompt)
    return list(dict.fromkeys(_key(draft) for draft in drafts if _compared(draft, prompt) == compared))


def _key(draft: Fields) -> str:
    return str(draft.get("comparedAs", draft.get("content")))


def _stating_drafts(truth: str, prompt: Fields, drafts: list[Fields]) -> list[Fields]:
    data = _parsed(truth)
    if request_kind(prompt) == TOOLS and (calls := _calls(data)):
        return [draft for draft in drafts if _compared(draft, prompt) == _compared({"toolCalls": calls}, prompt)]
    named = [draft for draft in drafts if draft.get("value") == truth]
    return named or [draft for draft in drafts if draft.get("content") == truth or _has_decision(draft, truth, prompt)]


def _compared(draft: Fields, prompt: Fields) -> list[str]:
    """Returns what makes two drafts the same answer."""
    if calls := _calls(draft.get("toolCalls")):
        return ["calls", *_decisions(calls, prompt)]
    if (output := _output(draft, prompt)) is not None:
        return ["output", sorted_json(decision(output, _output_schema(prompt), _pointers(prompt)))]
    return ["key", _key(draft)]


def _has_decision(draft: Fields, truth: str, prompt: Fields) -> bool:
    """Returns whether a truth is a draft's output or arguments, or the value of their only compared field."""
    calls = _calls(draft.get("toolCalls"))
    output = calls[0]["arguments"] if len(calls) == 1 else _output(draft, prompt)
    if output is None or len(calls) > 1:
        return False
    schema = _parameters(calls[0], prompt) if calls else _output_schema(prompt)
    decided = decision(output, schema, _pointers(prompt))
    data = _parsed(truth)
    if isinstance(data, dict) or not isinstance(decided, dict):
        is_data = isinstance(data, (dict, list))
        return is_data and sorted_json(decision(data, schema, _pointers(prompt))) == sorted_json(decided)
    if len(decided) != 1:
        return False
    [value] = decided.values()
    return value == truth or sorted_json(value) == (truth.lower() if isinstance(value, bool) else sorted_json(data))


def _output(draft: Fields, prompt: Fields) -> Any:
    """Returns the JSON object or list in a draft's text, or None. A typed answer is compared as a whole."""
    texts = [] if request_kind(prompt) == TYPED else [draft.get("content"), draft.get("value")]
    return next((data for data in map(_parsed, texts) if isinstance(data, (dict, list))), None)


def _output_schema(prompt: Fields) -> Any:
    return ((prompt.get("response_format") or {}).get("json_schema") or {}).get("schema")


def _pointers(prompt: Fields) -> list[str]:
    return (prompt.get("swarm") or {}).get("compare") or []


def _parameters(call: Fields, prompt: Fields) -> Any:
    functions = [tool.get("function") or {} for tool in prompt.get("tools") or []]
    return next((function.get("parameters") for function in functions if function.get("name") == call["name"]), None)


def _decisions(calls: list[Fields], prompt: Fields) -> list[str]:
    pointers = _pointers(prompt)
    decisions = [[call["name"], decision(call["arguments"], _parameters(call, prompt), pointers)] for call in calls]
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
    if len(calls) < len(items) or not all("arguments" in call for call in calls):
        return []
    # Some servers leave the arguments of a tool without parameters empty.
    return [call | {"arguments": {}} if call["arguments"] == "" else call for call in calls]


def _parsed(value: Any) -> Any:
    try:
        return json.loads(value) if isinstance(value, str) else value
    except (ValueError, RecursionError):
        return value
