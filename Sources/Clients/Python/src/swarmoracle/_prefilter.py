"""Lets a node narrow down a LangGraph search.

A node filters only by metadata, so each item mirrors its scalar fields there. The conditions
select a superset of the matches; the store applies LangGraph's exact rules to what they return.
"""

from __future__ import annotations

import contextlib
import math
from collections.abc import Iterator
from itertools import islice
from typing import Any

from ._adapters import digest

_PREFIX_BYTES = 40
# Each may take two of a filter's 16 conditions.
_CONDITIONS_MAX = 6
_INCLUSIVE = {"$gt": "$gte", "$gte": "$gte", "$lt": "$lte", "$lte": "$lte"}


def mirror(value: dict[str, Any], limit: int) -> dict[str, Any]:
    """Returns the metadata for an item, or none if it would exceed `limit` values."""
    fields = dict(islice(_fields(value, ()), max(0, limit)))
    return {"fields": fields, "mirrored": True} if len(fields) < limit else {}


def conditions(wanted: dict[str, Any]) -> dict[str, Any]:
    """Returns the metadata filter for a LangGraph filter. Items without a mirror always pass it."""
    found = list(islice(_conditions(wanted, ()), _CONDITIONS_MAX))
    return {"$or": [{"mirrored": {"$ne": True}}, {"$and": found}]} if found else {}


def _fields(value: Any, path: tuple[str, ...]) -> Iterator[tuple[str, Any]]:
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from _fields(inner, (*path, name))
    elif (scalar := _scalar(value)) is not None:
        yield _name(path), scalar
        # LangGraph orders numeric strings as numbers.
        if isinstance(value, str) and (number := _number(value)) is not None:
            yield _name(path) + "#", number


def _conditions(wanted: Any, path: tuple[str, ...]) -> Iterator[dict[str, Any]]:
    field = f"fields.{_name(path)}"
    for name, operand in wanted.items() if isinstance(wanted, dict) else [("$eq", wanted)]:
        if not path or not name.startswith("$"):
            yield from _conditions(operand, (*path, name))
        elif (scalar := _scalar(operand)) is None:
            continue
        elif name == "$eq" or name == "$ne" and _is_exact(scalar):
            yield {field: {name: scalar}}
        elif name in _INCLUSIVE:
            bound = {name if _is_exact(scalar) else _INCLUSIVE[name]: scalar}
            if not isinstance(operand, str):
                yield {"$or": [{field: bound}, {field + "#": bound}]}
            elif _number(operand) is None:
                yield {field: bound}


def _name(path: tuple[str, ...]) -> str:
    return digest(path)[:12]


def _scalar(value: Any) -> str | float | None:
    """Hexadecimal keeps the order of strings, and survives any cleaning of text."""
    if isinstance(value, str):
        return value[:_PREFIX_BYTES].encode(errors="surrogatepass")[:_PREFIX_BYTES].hex()
    return _number(value)


def _number(value: Any) -> float | None:
    with contextlib.suppress(TypeError, ValueError, OverflowError):
        if not math.isnan(number := float(value)):
            return max(-1e18, min(number, 1e18))
    return None


def _is_exact(scalar: str | float) -> bool:
    """Whether no other value has this mirror."""
    return len(scalar) < 2 * _PREFIX_BYTES if isinstance(scalar, str) else abs(scalar) < 2**53
