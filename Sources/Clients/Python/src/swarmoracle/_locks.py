"""Locks as context managers, with a lease that is renewed in the background."""

from __future__ import annotations

import asyncio
import math
import os
import threading
import time
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager

from ._errors import ClientClosed, LockLost, SwarmOracleError
from ._generated import AsyncLeasesResource, AsyncLocksResource, LeasesResource, LocksResource, LockTaken, NotFound

WAIT_MILLISECONDS_MAX = 60_000
"""The longest wait that a node accepts in one request."""


class HeldLock:
    """A lock acquired by `locks.hold`."""

    name: str
    lease: int
    """The lease that holds it. Keys attached to the lease are deleted when the lock is released."""
    token: int
    """The fencing token, which increases with every holder."""

    def __init__(self, name: str, lease: int, ttl: float, requested_at: float) -> None:
        self.name, self.lease, self.token = name, lease, 0
        self._ttl = ttl
        self._process = os.getpid()
        # Counted from when a request was sent, so never later than the expiry on the nodes.
        self._expiry = requested_at + ttl

    @property
    def lost(self) -> bool:
        """Whether the lease has ended, or could not be renewed in time."""
        return time.monotonic() >= self._expiry

    def check(self) -> None:
        """Raises `LockLost` if the lock is lost."""
        if self.lost:
            raise self._error()

    def _error(self) -> LockLost:
        return LockLost(f"the lock {self.name!r} was lost: its lease {self.lease} ended or could not be renewed")

    @property
    def _is_stale(self) -> bool:
        """Whether a third of the TTL has passed, as when the grant had to fail over."""
        return self._expiry - time.monotonic() < self._ttl * 2 / 3

    @property
    def _timeout(self) -> float:
        """Of a renewal: short enough to fail over from a hanging node before the lease expires."""
        return self._ttl / 4

    def _renewed(self, sent_at: float, error: SwarmOracleError | None) -> float:
        """Takes the result of a renewal; returns the seconds until the next."""
        if isinstance(error, NotFound | ClientClosed):
            self._expiry = -math.inf
        elif error is None and not self.lost:
            self._expiry = sent_at + self._ttl
        return self._ttl / 3 if error is None else min(self._ttl / 20, 0.25)


def _next_wait(left: float) -> tuple[int, float]:
    """The milliseconds for one request, and those that are left after it."""
    wait = int(min(left, WAIT_MILLISECONDS_MAX))
    return wait, float(left) - wait


class Locks(LocksResource):
    """Locks."""

    @contextmanager
    def hold(
        self, name: str, *, ttl_milliseconds: int = 15_000, wait_milliseconds: int | None = None
    ) -> Iterator[HeldLock]:
        """Holds a lock during a `with` block, while a thread renews its lease. Raises `LockTaken` when
        the wait times out, and `LockLost` after a block during which the lock was lost.

        ttl_milliseconds: The lease TTL: how long the lock stays held after its holder dies.
        wait_milliseconds: How long to wait for the lock; `None` waits indefinitely.
        """
        leases, stop, requested_at = LeasesResource(self._client), threading.Event(), time.monotonic()
        lock = HeldLock(name, leases.grant(ttl_milliseconds).lease, float(ttl_milliseconds) / 1_000, requested_at)
        was_held = True
        try:
            if lock._is_stale:
                lock._expiry = time.monotonic() + lock._ttl
                leases.keep(lock.lease)
            threading.Thread(target=self._keep, args=(lock, stop), name="swarmoracle-lease", daemon=True).start()
            lock.token = self._acquire(lock, math.inf if wait_milliseconds is None else wait_milliseconds)
            lock.check()
            yield lock
        finally:
            # A forked child must not release its parent's lock.
            if lock._process == os.getpid():
                was_held = not lock.lost
                stop.set()
                try:
                    leases.revoke(lock.lease, timeout=min(lock._ttl, 30))
                except SwarmOracleError as error:
                    # A lease that cannot be revoked expires by itself.
                    was_held &= not isinstance(error, NotFound)
        if not was_held:
            raise lock._error()

    def _acquire(self, lock: HeldLock, left: float) -> int:
        while True:
            wait, left = _next_wait(left)
            try:
                return self.acquire(lock.name, lock.lease, wait_milliseconds=wait).token
            except LockTaken:
                if left < 1:
                    raise
                lock.check()

    def _keep(self, lock: HeldLock, stop: threading.Event) -> None:
        pause = lock._ttl / 3
        while not stop.wait(pause) and not lock.lost:
            sent_at = time.monotonic()
            try:
                LeasesResource(self._client).keep(lock.lease, timeout=lock._timeout)
                pause = lock._renewed(sent_at, None)
            except SwarmOracleError as error:
                pause = lock._renewed(sent_at, error)


class AsyncLocks(AsyncLocksResource):
    """Locks."""

    @asynccontextmanager
    async def hold(
        self, name: str, *, ttl_milliseconds: int = 15_000, wait_milliseconds: int | None = None
    ) -> AsyncIterator[HeldLock]:
        """Holds a lock during an `async with` block, while a task renews its lease; see `Locks.hold`."""
        leases, requested_at = AsyncLeasesResource(self._client), time.monotonic()
        granted = await leases.grant(ttl_milliseconds)
        lock = HeldLock(name, granted.lease, float(ttl_milliseconds) / 1_000, requested_at)
        keeper, was_held = None, True
        try:
            if lock._is_stale:
                lock._expiry = time.monotonic() + lock._ttl
                await leases.keep(lock.lease)
            keeper = asyncio.create_task(self._keep(lock))
            lock.token = await self._acquire(lock, math.inf if wait_milliseconds is None else wait_milliseconds)
            lock.check()
            yield lock
        finally:
            # A forked child must not release its parent's lock.
            if lock._process == os.getpid():
                was_held = not lock.lost
                if keeper is not None:
                    keeper.cancel()
                try:
                    await leases.revoke(lock.lease, timeout=min(lock._ttl, 30))
                except SwarmOracleError as error:
                    # A lease that cannot be revoked expires by itself.
                    was_held &= not isinstance(error, NotFound)
        if not was_held:
            raise lock._error()

    async def _acquire(self, lock: HeldLock, left: float) -> int:
        while True:
            wait, left = _next_wait(left)
            try:
                return (await self.acquire(lock.name, lock.lease, wait_milliseconds=wait)).token
            except LockTaken:
                if left < 1:
                    raise
                lock.check()

    async def _keep(self, lock: HeldLock) -> None:
        await asyncio.sleep(lock._ttl / 3)
        while not lock.lost:
            sent_at = time.monotonic()
            try:
                await AsyncLeasesResource(self._client).keep(lock.lease, timeout=lock._timeout)
                pause = lock._renewed(sent_at, None)
            except SwarmOracleError as error:
                pause = lock._renewed(sent_at, error)
            await asyncio.sleep(pause)
