"""The connections of an `AsyncSwarmOracle`, which belong to one event loop each."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Mapping
from typing import Any

import httpx2

CALLS_MAX = 32
"""More calls wait in a queue. At once, they would spend their timeouts on competing for the CPU."""


class LoopPool:
    """The connections of one event loop."""

    def __init__(self, options: Mapping[str, Any]) -> None:
        self.http = httpx2.AsyncClient(**options)
        self.slots = asyncio.Semaphore(CALLS_MAX)
        self.responded_at = 0.0
        """When a call last got a response, in `time.monotonic`."""
        self._guard = self._closing()

    async def open(self) -> None:
        """Has the loop close the connections before it ends, as it does with every async generator."""
        await anext(self._guard)

    async def _closing(self) -> AsyncGenerator[None, None]:
        try:
            yield
        finally:
            await self.http.aclose()


class LoopPools:
    """The pools of one process."""

    def __init__(self, options: Mapping[str, Any]) -> None:
        self._options = options
        self._pools: dict[asyncio.AbstractEventLoop, LoopPool] = {}

    async def get(self) -> LoopPool:
        """Returns the pool of the running loop."""
        loop = asyncio.get_running_loop()
        if loop not in self._pools:
            for other in list(self._pools):
                if other.is_closed():
                    self._pools.pop(other, None)
            self._pools[loop] = LoopPool(self._options)
            await self._pools[loop].open()
        return self._pools[loop]

    async def aclose(self) -> None:
        """Closes the running loop's connections, and has other loops close theirs."""
        for loop, pool in list(self._pools.items()):
            if loop is asyncio.get_running_loop():
                await pool.http.aclose()
            elif loop.is_running():
                asyncio.run_coroutine_threadsafe(pool.http.aclose(), loop)
