"""AutoGen memory backed by SwarmOracle.

agent = AssistantAgent("helper", model_client, memory=[Memory(SwarmOracle(token=...))])
"""

from __future__ import annotations

import asyncio
import base64
from typing import Any

from autogen_core import CancellationToken, Image, memory
from autogen_core.memory import MemoryContent, MemoryMimeType, MemoryQueryResult, UpdateContextResult
from autogen_core.model_context import ChatCompletionContext
from autogen_core.models import SystemMessage

from ._adapters import RECALL_LIMIT, Consistency, Log, session_name, strings
from ._client import SwarmOracle

__all__ = ["Memory"]


class Memory(memory.Memory):
    """A named store of contents of any type and size.

    A query returns the `limit` best contents that reach `minimum_score`, each with `score` in its
    metadata. An empty query returns all, the oldest first, as `ListMemory` does.
    """

    def __init__(
        self,
        swarm: SwarmOracle,
        name: str = "default",
        *,
        space: str = "own",
        limit: int = 8,
        minimum_score: float = 0.0,
        fresh: bool = False,
        consistency: Consistency | None = None,
    ) -> None:
        if not 1 <= limit <= RECALL_LIMIT:
            raise ValueError(f"limit must be from 1 to {RECALL_LIMIT}")
        self.name = name
        self._log = Log(swarm, space, session_name("autogen", name), fresh, consistency)
        self._limit, self._minimum_score = limit, minimum_score

    async def add(self, content: MemoryContent, cancellation_token: CancellationToken | None = None) -> None:
        await asyncio.to_thread(self._log.append, [(_text(content.content), _encoded(content))])

    async def query(
        self, query: str | MemoryContent = "", cancellation_token: CancellationToken | None = None, **kwargs: Any
    ) -> MemoryQueryResult:
        text = _text(query if isinstance(query, str) else query.content)
        if not text.strip():
            stored = await asyncio.to_thread(list, self._log.newest_first())
            return MemoryQueryResult(results=[_decoded(value) for _, value in reversed(stored)])
        found = await asyncio.to_thread(list, self._log.search(text, self._limit, self._minimum_score))
        return MemoryQueryResult(results=[_decoded(value, score=score) for value, score in found])

    async def update_context(self, model_context: ChatCompletionContext) -> UpdateContextResult:
        """Adds the contents that match the last message as a system message; all, if there is no message."""
        messages = await model_context.get_messages()
        found = await self.query(_text(messages[-1].content) if messages else "")
        if found.results:
            lines = "".join(f"{number}. {item.content!s}\n" for number, item in enumerate(found.results, 1))
            await model_context.add_message(SystemMessage(content=f"\nRelevant memory content:\n{lines}"))
        return UpdateContextResult(memories=found)

    async def clear(self) -> None:
        await asyncio.to_thread(self._log.clear)

    async def close(self) -> None:
        """Does nothing: the client belongs to the caller."""


def _text(content: object) -> str:
    return " ".join(strings(content))


def _encoded(content: MemoryContent) -> dict[str, Any]:
    value, mime_type = content.content, content.mime_type
    if isinstance(value, bytes):
        body: dict[str, Any] = {"bytes": base64.b64encode(value).decode()}
    elif isinstance(value, Image):
        body = {"image": value.to_base64()}
    else:
        body = {"value": value}
    body["metadata"] = content.metadata
    return body | ({"knownType": mime_type.value} if isinstance(mime_type, MemoryMimeType) else {"type": mime_type})


def _decoded(body: dict[str, Any], **extra: float) -> MemoryContent:
    value: Any
    if "bytes" in body:
        value = base64.b64decode(body["bytes"])
    else:
        value = Image.from_base64(body["image"]) if "image" in body else body["value"]
    mime_type = MemoryMimeType(body["knownType"]) if "knownType" in body else body["type"]
    metadata = extra | (body["metadata"] or {}) if extra else body["metadata"]
    return MemoryContent(content=value, mime_type=mime_type, metadata=metadata)
