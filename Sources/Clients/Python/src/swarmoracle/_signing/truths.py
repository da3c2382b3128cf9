"""The keys of a ground truth. Members may normalize their answers, so they are those of the drafts that state it."""

from __future__ import annotations

from typing import Any

from .canonical import parsed, sorted_json
from .closed_fields import decision, graded_decision, without_empty_fields
from .draft_keys import calls_in, calls_key, is_data, output_schema, parameters_of, pointers_of
from .statements import TOOLS, TYPED, request_kind
from .wire import Fields

ALIASES_MAX = 64


def accepted_keys(truths: list[str], prompt: Fields, drafts: list[Fields], *, has_aliases: bool) -> dict[str, str]:
    """Returns the truth of each right key. The record keeps the first, which is the first draft's if that is right."""
    accepted: dict[str, str] = {}
    spellings: dict[str, str] = {}
    for truth in truths:
        key, *others = truth_keys(truth, prompt, drafts) or [truth]
        accepted.setdefault(key, truth)
        spellings |= dict.fromkeys(others, truth)
    if has_aliases:
        accepted |= {key: truth for key, truth in spellings.items() if key not in accepted}
    first = _key(drafts[0]) if drafts else None
    return dict(sorted(accepted.items(), key=lambda item: item[0] != first)[: 1 + ALIASES_MAX])


def truth_keys(truth: str, prompt: Fields, texts: list[Fields]) -> list[str]:
    """Returns the distinct keys of the drafts that state a truth, in their order."""
    drafts = [text for text in texts if isinstance(text.get("content"), str) or calls_in(text.get("toolCalls"))]
    if request_kind(prompt) == TOOLS and parsed(truth) in ([], {"tool_calls": []}):
        return list(dict.fromkeys(_key(draft) for draft in drafts if not calls_in(draft.get("toolCalls"))))
    if not (stating := _stating_drafts(truth, prompt, drafts)):
        return []
    compared = _compared(stating[0], prompt)
    may_be_text = "toolCalls" not in stating[0]
    right = [one for one in drafts if _compared(one, prompt) == compared or (may_be_text and _is_text(one, truth))]
    return list(dict.fromkeys(map(_key, right)))


def _is_text(draft: Fields, truth: str) -> bool:
    """A node gives a short text a value, and an SDK does not."""
    return draft.get("content") == truth and "value" not in draft and "toolCalls" not in draft


def _key(draft: Fields) -> str:
    return str(draft.get("comparedAs", draft.get("content")))


def _stating_drafts(truth: str, prompt: Fields, drafts: list[Fields]) -> list[Fields]:
    data = parsed(truth)
    if request_kind(prompt) == TOOLS and (calls := calls_in(data)):
        return [draft for draft in drafts if _compared(draft, prompt) == _compared({"toolCalls": calls}, prompt)]
    named = [draft for draft in drafts if draft.get("value") == truth]
    return named or [draft for draft in drafts if draft.get("content") == truth or _has_decision(draft, truth, prompt)]


def _compared(draft: Fields, prompt: Fields) -> list[str]:
    """Returns what makes two drafts the same answer."""
    if calls := calls_in(draft.get("toolCalls")):
        return ["calls", calls_key(calls, prompt, graded_decision)]
    if (output := _output(draft, prompt)) is not None:
        return ["output", sorted_json(graded_decision(output, output_schema(prompt), pointers_of(prompt)))]
    return ["key", _key(draft)]


def _has_decision(draft: Fields, truth: str, prompt: Fields) -> bool:
    """Returns whether a truth is a draft's output or arguments, or the value of their only compared field."""
    calls = calls_in(draft.get("toolCalls"))
    output = calls[0]["arguments"] if len(calls) == 1 else _output(draft, prompt)
    if output is None or len(calls) > 1:
        return False
    schema = parameters_of(calls[0], prompt) if calls else output_schema(prompt)
    pointers = pointers_of(prompt)
    decided = decision(output, schema, pointers)
    data = parsed(truth)
    if isinstance(data, dict) or not isinstance(decided, dict):
        expected = sorted_json(graded_decision(output, schema, pointers))
        return is_data(data) and sorted_json(graded_decision(data, schema, pointers)) == expected
    if len(decided) != 1:
        return False
    [value] = decided.values()
    if isinstance(value, bool):
        return sorted_json(value) == truth.lower()
    return value == truth or sorted_json(without_empty_fields(value)) == sorted_json(without_empty_fields(data))


def _output(draft: Fields, prompt: Fields) -> Any:
    """Returns the JSON object or list in a draft's text, or None. A typed answer is compared as a whole."""
    texts = [] if request_kind(prompt) == TYPED else [draft.get("content"), draft.get("value")]
    return next((data for data in map(parsed, texts) if is_data(data)), None)
