"""A LangGraph store backed by SwarmOracle.

graph = builder.compile(store=Store(SwarmOracle(token=...)))
"""

from __future__ import annotations

import asyncio
import json
import operator
from collections.abc import Callable, Iterable, Iterator
from datetime import datetime
from itertools import islice
from typing import Any
from urllib.parse import unquote

from langgraph.store.base import (
    BaseStore,
    GetOp,
    Item,
    ListNamespacesOp,
    MatchCondition,
    Op,
    PutOp,
    Result,
    SearchItem,
    SearchOp,
    get_text_at_path,
)

from . import _prefilter
from ._adapters import (
    RECALL_LIMIT,
    Consistency,
    check_client,
    check_space,
    digest,
    recall,
    remember,
    searchable,
    session_name,
    strings,
)
from ._client import SwarmOracle
from ._generated import Memory, MemoryRequest
from ._values import plain

__all__ = ["Store"]

_KIND = "langgraph"
_METADATA_VALUES_MAX = 64
_ORDERINGS: dict[str, Callable[[Any, Any], bool]] = {
    "$gt": operator.gt,
    "$gte": operator.ge,
    "$lt": operator.lt,
    "$lte": operator.le,
}


class Store(BaseStore):
    """Each item is one memory under a key, with up to 64 KiB of JSON. Search needs no embedding model.

    A search without a query returns the newest items first. Keys belong to the agent that writes
    them, so processes that share a store must share a token. `consistency` is the level of its writes.
    `fresh` is only for stores at `local`: every operation then first waits for the writes of other nodes.
    """

    def __init__(
        self, swarm: SwarmOracle, *, space: str = "own", fresh: bool = False, consistency: Consistency | None = None
    ) -> None:
        check_client(swarm)
        check_space(space)
        self._swarm, self._space, self._fresh = swarm, space, fresh
        self._consistency = consistency

    def batch(self, ops: Iterable[Op]) -> list[Result]:
        """Runs the reads, then applies the last write of each key, as LangGraph's own stores do."""
        ops = list(ops)
        if self._fresh:
            self._swarm.memories.refresh()
        puts = {_key(op.namespace, op.key): op for op in ops if isinstance(op, PutOp)}
        results = [self._read(op) for op in ops]
        memories = [self._memory(key, op) for key, op in puts.items() if op.value is not None]
        remember(self._swarm, memories, self._consistency)
        for key, op in puts.items():
            if op.value is None:
                self._swarm.memories.forget_where(space=self._space, key=key, consistency=self._consistency)
        return results

    async def abatch(self, ops: Iterable[Op]) -> list[Result]:
        return await asyncio.to_thread(self.batch, ops)

    def _read(self, op: Op) -> Result:
        if isinstance(op, GetOp):
            found = next(self._list(key=_key(op.namespace, op.key)), None)
            return None if found is None else Item(**_fields(found))
        if isinstance(op, SearchOp):
            return self._search(op)
        if isinstance(op, ListNamespacesOp):
            conditions = op.match_conditions or ()
            names = {name[: op.max_depth] for name in self._namespaces() if all(_fits(name, c) for c in conditions)}
            return sorted(names)[op.offset : op.offset + op.limit]
        return None

    def _memory(self, key: str, op: PutOp) -> MemoryRequest:
        value = plain(dict(op.value or {}))
        if op.index is None:
            texts = list(strings(value))
        else:
            texts = [text for path in op.index or [] for text in get_text_at_path(value, path)]
        prefixes = [digest(op.namespace[:length]) for length in range(len(op.namespace) + 1)]
        mirror = _prefilter.mirror(value, _METADATA_VALUES_MAX - len(prefixes) - 1)
        return {
            "space": self._space,
            "key": key,
            "session": session_name(_KIND, *op.namespace),
            "text": searchable(texts),
            "metadata": {_KIND: prefixes, "item": key, **mirror},
            "data": {"namespace": op.namespace, "key": op.key, "value": value},
        }

    def _list(self, **conditions: Any) -> Iterator[Memory]:
        return self._swarm.memories.list(space=self._space, **conditions)

    def _namespaces(self) -> Iterator[tuple[str, ...]]:
        for entry in self._swarm.memories.sessions(self._space):
            if entry.session.startswith(f"{_KIND}:"):
                labels = entry.session.partition(":")[2].split(".")
                yield tuple(unquote(label, errors="surrogatepass") for label in labels)
            elif entry.session.startswith(f"{_KIND}#"):
                yield from (_fields(memory)["namespace"] for memory in islice(self._list(session=entry.session), 1))

    def _search(self, op: SearchOp) -> list[SearchItem]:
        if unsupported := {"$and", "$or", "$not"}.intersection(op.filter or {}):
            raise ValueError(f"Unsupported operator: {min(unsupported)}")
        op = op._replace(filter=plain(op.filter or {}))
        conditions = {_KIND: digest(op.namespace_prefix)} | _prefilter.conditions(op.filter or {})

        def passes(memory: Memory) -> bool:
            value = memory.raw["data"]["value"]
            return all(_matches(value.get(name), want) for name, want in (op.filter or {}).items())

        end = op.offset + op.limit
        matching: Iterable[Memory] = filter(passes, self._list(metadata=json.dumps(conditions)))
        ranked: list[Memory] = []
        if op.query and 0 < end <= RECALL_LIMIT:
            ranked = recall(self._swarm, self._space, op.query, metadata=conditions, limit=end)
        if op.query and (end > RECALL_LIMIT or not all(map(passes, ranked))):
            # Scores do not depend on what else a recall finds, so groups can be ranked together.
            matching, ranked = list(matching), []
            keys, size = [memory.key for memory in matching], RECALL_LIMIT if end > RECALL_LIMIT else 150
            for start in range(0, len(keys), size):
                group = {"item": {"$in": keys[start : start + size]}}
                ranked += recall(self._swarm, self._space, op.query, metadata=group, limit=min(end, RECALL_LIMIT))
        ranked.sort(key=lambda memory: -(memory.score or 0.0))
        seen = {memory.key for memory in ranked}
        # Items that the query does not find follow without a score.
        found = ranked + list(islice((m for m in matching if m.key not in seen), max(0, end - len(ranked))))
        return [SearchItem(**_fields(memory), score=memory.score) for memory in found[op.offset : end]]


def _key(namespace: tuple[str, ...], key: str) -> str:
    return digest([_KIND, namespace, key])


def _fields(memory: Memory) -> dict[str, Any]:
    data, written = memory.raw["data"], datetime.fromisoformat(memory.created_at)
    names = {"namespace": tuple(data["namespace"]), "key": data["key"]}
    return names | {"value": data["value"], "created_at": written, "updated_at": written}


def _fits(namespace: tuple[str, ...], condition: MatchCondition) -> bool:
    length = len(condition.path)
    part = namespace[:length] if condition.match_type == "prefix" else namespace[max(0, len(namespace) - length) :]
    return len(part) == length and all(want in ("*", label) for label, want in zip(part, condition.path, strict=True))


def _matches(value: Any, want: Any) -> bool:
    """Whether a value passes a filter of LangGraph."""
    if isinstance(want, dict):
        if any(name.startswith("$") for name in want):
            return all(_compares(value, name, operand) for name, operand in want.items())
        return isinstance(value, dict) and all(_matches(value.get(name), inner) for name, inner in want.items())
    if isinstance(want, list | tuple):
        return isinstance(value, list) and len(value) == len(want) and all(map(_matches, value, want))
    return bool(value == want)


def _compares(value: Any, name: str, operand: Any) -> bool:
    if name in ("$eq", "$ne"):
        return bool(value == operand) == (name == "$eq")
    if name not in _ORDERINGS:
        raise ValueError(f"Unsupported operator: {name}")
    try:
        return _ORDERINGS[name](float(value), float(operand))
    except (TypeError, ValueError):
        # Dates compare as strings; an item with anything else there does not match.
        return isinstance(value, str) and isinstance(operand, str) and _ORDERINGS[name](value, operand)
