"""Storage that the framework adapters share."""

from __future__ import annotations

import hashlib
import json
import uuid
from collections.abc import Iterable, Iterator
from typing import Any, Literal
from urllib.parse import quote

from ._client import AsyncSwarmOracle, SwarmOracle
from ._generated import Memory, MemoryRequest
from ._values import plain

Consistency = Literal["local", "quorum", "final"]

RECALL_LIMIT = 50
"""The most memories that one recall returns."""
_TEXT_LIMIT = 8_000
_QUERY_LIMIT = 2_000
_RESPONSE_LIMIT = 100_000
_SESSION_LIMIT = 200
_PART_LIMIT = 24_000
"""Characters of JSON in one memory; escaped once more they still fit `data`."""
_BATCH_BYTES = 500_000
_BATCH_COUNT = 1_000


def check_client(swarm: object) -> None:
    if isinstance(swarm, AsyncSwarmOracle):
        raise TypeError("an adapter takes a SwarmOracle, also in async code: it makes its calls in threads")


def check_space(space: object) -> None:
    if not space:
        raise ValueError(f'the space is {space!r}: pass a space ID, "own" or "common"')


def digest(value: object) -> str:
    return hashlib.sha256(json.dumps(value).encode()).hexdigest()[:32]


def session_name(kind: str, *labels: str) -> str:
    """A distinct session for any labels: `kind:label.label`, or `kind#digest` if that is too long."""
    escaped = (quote(label, safe="", errors="surrogatepass").replace(".", "%2E") for label in labels)
    name = f"{kind}:{'.'.join(escaped)}"
    return name if len(name) <= _SESSION_LIMIT else f"{kind}#{digest(labels)}"


def strings(value: object) -> Iterator[str]:
    """The strings and numbers in a JSON value."""
    if isinstance(value, dict):
        value = list(value.values())
    if isinstance(value, list | tuple):
        for element in value:
            yield from strings(element)
    elif isinstance(value, str | int | float):
        yield str(value)


def searchable(texts: Iterable[str], limit: int = _TEXT_LIMIT) -> str:
    """The text by which an item is found. A memory needs one, so it is never empty."""
    text = " ".join(texts)[:limit]
    return text if any(character.isalnum() for character in text.partition("\x1b")[0]) else f"-{text}"[:limit]


def remember(swarm: SwarmOracle, memories: Iterable[MemoryRequest], consistency: Consistency | None) -> None:
    """Stores memories in their order, in as few requests as fit."""
    batch: list[MemoryRequest] = []
    size = 0
    for memory in memories:
        length = len(json.dumps(memory))
        if batch and (size + length > _BATCH_BYTES or len(batch) == _BATCH_COUNT):
            swarm.memories.remember_many(batch, consistency=consistency)
            batch, size = [], 0
        batch.append(memory)
        size += length
    if batch:
        swarm.memories.remember_many(batch, consistency=consistency)


def recall(
    swarm: SwarmOracle, space: str, query: str, *, metadata: dict[str, Any], limit: int, **options: Any
) -> list[Memory]:
    """Finds items, each of which stands alone. Long texts fill a response, so it may take several."""
    text = searchable([query], _QUERY_LIMIT)
    options |= {"spaces": [space], "max_characters": _RESPONSE_LIMIT, "ignore_context": True}
    found: list[Memory] = []
    while len(found) < limit:
        seen = {"$nin": [memory.raw["metadata"]["item"] for memory in found]}
        conditions = metadata | {"item": metadata.get("item", {}) | seen}
        page = swarm.memories.recall(text, metadata=conditions, limit=limit - len(found), **options).memories
        found += page
        if not any(memory.cut for memory in page) and sum(len(memory.text or "") for memory in page) < _RESPONSE_LIMIT:
            break
    return found


class Log:
    """A sequence of JSON values of any size, in one session. A large value takes several memories."""

    def __init__(
        self, swarm: SwarmOracle, space: str, session: str, fresh: bool = False, consistency: Consistency | None = None
    ) -> None:
        check_client(swarm)
        check_space(space)
        self._swarm, self._space, self._session, self._fresh = swarm, space, session, fresh
        self._consistency = consistency

    def _refresh(self) -> None:
        if self._fresh:
            self._swarm.memories.refresh()

    def append(self, items: Iterable[tuple[str, object]]) -> None:
        """Adds values, each with the text by which it is found."""
        self._refresh()
        # As a list, so that nothing is stored if a value is no JSON.
        parts = [part for text, value in items for part in self._parts(text, value)]
        remember(self._swarm, parts, self._consistency)

    def newest_first(self) -> Iterator[tuple[str, Any]]:
        """Every value with its id."""
        self._refresh()
        yield from self._joined(self._swarm.memories.list(space=self._space, session=self._session))

    def search(self, query: str, limit: int, minimum_score: float) -> Iterator[tuple[Any, float]]:
        """The values that fit a query best, with their scores."""
        self._refresh()
        options = {"session": self._session, "minimum_score": minimum_score}
        for memory in recall(self._swarm, self._space, query, metadata={"part": 0}, limit=limit, **options):
            parts: Iterable[Memory] = [memory]
            if memory.raw["data"]["parts"] > 1:
                item = json.dumps({"item": memory.raw["metadata"]["item"]})
                parts = self._swarm.memories.list(space=self._space, metadata=item)
            for _, value in self._joined(parts):
                yield value, memory.score or 0.0

    def remove(self, item: str) -> bool:
        """Deletes a value; false if it was gone already."""
        return bool(self._forget(metadata={"item": item}).forgotten)

    def clear(self) -> None:
        self._refresh()
        while self._forget(session=self._session).more:
            pass

    def _forget(self, **conditions: Any) -> Any:
        return self._swarm.memories.forget_where(space=self._space, consistency=self._consistency, **conditions)

    def _parts(self, text: str, value: object) -> Iterator[MemoryRequest]:
        encoded, item = json.dumps(plain(value)), uuid.uuid4().hex
        starts = range(0, len(encoded), _PART_LIMIT)
        for part, start in enumerate(starts):
            yield {
                "space": self._space,
                "session": self._session,
                "text": searchable([] if part else [text]),
                "metadata": {"item": item, "part": part},
                "data": {"parts": len(starts), "json": encoded[start : start + _PART_LIMIT]},
            }

    @staticmethod
    def _joined(memories: Iterable[Memory]) -> Iterator[tuple[str, Any]]:
        """The values of which all parts are there; a writer may have died between two requests."""
        pending: dict[str, dict[int, str]] = {}
        for memory in memories:
            label, data = memory.raw["metadata"], memory.raw["data"]
            parts = pending.setdefault(label["item"], {})
            parts[label["part"]] = data["json"]
            if len(parts) == data["parts"]:
                del pending[label["item"]]
                yield label["item"], json.loads("".join(parts[part] for part in sorted(parts)))
