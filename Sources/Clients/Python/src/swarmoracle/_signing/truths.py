"""The keys of a ground truth. Members may normalize their answers, so they are those of the drafts that state it."""

from __future__ import annotations

import re
import string

from .canonical import parsed
from .draft_keys import calls_in, is_data
from .statements import TOOLS, TYPED, request_kind
from .truth_matcher import calls_of_output, matches
from .wire import Fields

ALIASES_MAX = 64
_BLANKS = string.whitespace + "\ufeff"


def accepted_keys(truths: list[str], prompt: Fields, drafts: list[Fields]) -> dict[str, str]:
    """Returns the truth of each right key. The record keeps the first, which is the first draft's if that is right."""
    accepted: dict[str, str] = {}
    spellings: dict[str, str] = {}
    for truth in truths:
        key, *others = truth_keys(truth, prompt, drafts) or [truth]
        accepted.setdefault(key, truth)
        spellings |= dict.fromkeys(others, truth)
    accepted |= {key: truth for key, truth in spellings.items() if key not in accepted}
    first = _key(drafts[0]) if drafts else None
    return dict(sorted(accepted.items(), key=lambda item: item[0] != first)[: 1 + ALIASES_MAX])


def truth_keys(truth: str, prompt: Fields, stored: list[Fields]) -> list[str]:
    """Returns the distinct keys of the drafts that state a truth, in their order."""
    drafts = [text for text in stored if isinstance(text.get("content"), str) or calls_in(text.get("toolCalls"))]
    bare = _without_fence(truth)
    data = parsed(bare)
    if request_kind(prompt) == TOOLS and data in ([], {"tool_calls": []}):
        return list(dict.fromkeys(_key(draft) for draft in drafts if not calls_in(draft.get("toolCalls"))))
    texts = [draft for draft in drafts if not calls_in(draft.get("toolCalls"))]
    stating = next((text for field in ("value", "content") for text in texts if text.get(field) == truth), None)
    named = calls_in(data) if request_kind(prompt) == TOOLS else []
    # A member that says "Paris" shows that it is a short answer, and not the argument of a search.
    candidates = texts if stating and not is_data(data) else drafts
    replies = [_calls_or_output(draft, prompt) for draft in candidates]
    right = matches(bare, named or calls_of_output(data), replies, prompt)
    if stating and not named and all(candidates[index] in texts for index in right):
        same = [text for text in texts if _key(text) == _key(stating) or _is_text(text, truth)]
        right += [index for index, draft in enumerate(candidates) if draft in same]
    return list(dict.fromkeys(_key(candidates[index]) for index in sorted(right)))


def _without_fence(truth: str) -> str:
    """A JSON object or list may be in a Markdown fence or span."""
    code = truth.strip(_BLANKS)
    if code.startswith(("```", "~~~")):
        code = re.sub(r"^[`~ ]*[^\s{\[]*", "", code)
    code = code.strip(_BLANKS + "`~")
    return code if is_data(parsed(code)) else truth


def _is_text(draft: Fields, truth: str) -> bool:
    """A node gives a short text a value, and an SDK does not."""
    return draft.get("content") == truth and "value" not in draft


def _key(draft: Fields) -> str:
    return str(draft.get("comparedAs", draft.get("content")))


def _calls_or_output(draft: Fields, prompt: Fields) -> list[Fields]:
    """A typed answer is compared as a whole."""
    texts = [] if request_kind(prompt) == TYPED else [draft.get("content"), draft.get("value")]
    return calls_in(draft.get("toolCalls")) or calls_of_output(next(filter(is_data, map(parsed, texts)), None))
