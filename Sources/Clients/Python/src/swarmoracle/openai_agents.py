"""An OpenAI Agents SDK session backed by SwarmOracle.

session = Session("chat-17", SwarmOracle(token=...))
result = await Runner.run(agent, "Hello", session=session)
"""

from __future__ import annotations

import asyncio
from itertools import islice
from typing import cast

from agents.items import TResponseInputItem
from agents.memory.session import SessionABC
from agents.memory.session_settings import SessionSettings

from ._adapters import Consistency, Log, session_name, strings
from ._client import SwarmOracle

__all__ = ["Session"]


class Session(SessionABC):
    """The items of one conversation, in the order in which they were added. Items have no size limit."""

    def __init__(
        self,
        session_id: str,
        swarm: SwarmOracle,
        *,
        space: str = "own",
        session_settings: SessionSettings | None = None,
        fresh: bool = False,
        consistency: Consistency | None = None,
    ) -> None:
        self.session_id = session_id
        self.session_settings = session_settings
        self._log = Log(swarm, space, session_name("openai-agents", session_id), fresh, consistency)

    async def get_items(self, limit: int | None = None) -> list[TResponseInputItem]:
        """Returns the latest `limit` items, oldest first; all of them if `limit` is `None` or negative."""
        if limit is None and self.session_settings is not None:
            limit = self.session_settings.limit
        latest = islice(self._log.newest_first(), None if limit is None or limit < 0 else limit)
        return [item for _, item in reversed(await asyncio.to_thread(list, latest))]

    async def add_items(self, items: list[TResponseInputItem]) -> None:
        await asyncio.to_thread(self._log.append, [(_text(item), item) for item in items])

    async def pop_item(self) -> TResponseInputItem | None:
        return await asyncio.to_thread(self._pop)

    async def clear_session(self) -> None:
        await asyncio.to_thread(self._log.clear)

    def _pop(self) -> TResponseInputItem | None:
        for name, item in self._log.newest_first():
            # Another process may have popped it.
            if self._log.remove(name):
                return cast(TResponseInputItem, item)
        return None


def _text(item: object) -> str:
    """The words of a message or tool call, by which recall finds it."""
    if not isinstance(item, dict):
        return " ".join(map(_text, item)) if isinstance(item, list) else " ".join(strings(item))
    return " ".join(_text(item[field]) for field in ("name", "arguments", "content", "output", "text") if field in item)
