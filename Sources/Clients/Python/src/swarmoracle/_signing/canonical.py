"""The spelling of JSON by which drafts are stored and compared."""

from __future__ import annotations

import json
from decimal import Decimal
from typing import Any


def compact(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def sorted_json(value: Any) -> str:
    """Returns JSON for comparisons, with numbers as JavaScript spells them."""
    if isinstance(value, dict):
        return "{" + ",".join(f"{compact(name)}:{sorted_json(value[name])}" for name in sorted(value)) + "}"
    if isinstance(value, list):
        return "[" + ",".join(map(sorted_json, value)) + "]"
    if isinstance(value, float):
        form = "f" if 1e-6 <= abs(value) < 1e21 else "e"
        return format(Decimal(repr(value)), form).removesuffix(".0") if value else "0"
    return compact(value)
