"""Events as they happen: streams that come again, at whatever node, where they broke off."""

from __future__ import annotations

import asyncio
import json
import os
import socket
import threading
import time
from collections import Counter
from collections.abc import AsyncGenerator, AsyncIterator, Iterator, Sequence
from typing import TYPE_CHECKING, Generic, Protocol, TypeVar, cast
from urllib.parse import urlencode

import httpx2

from ._errors import Compacted, SwarmOracleError, Unreachable, refusal
from ._model import Event, event_of, given
from ._retry import CONNECT_SECONDS, TRY_SECONDS, Nodes, Tries, passes

SILENCE_SECONDS = 40.0
"""Nodes say something every fifteen."""
EVENT_BYTES = 16 << 20
REMEMBERED = 100_000


if TYPE_CHECKING:
    # With a default, a bare `EventStream` stays a complete annotation. Python 3.11 has none at run time.
    import typing_extensions

    from ._generated import RoomEvent

    E = typing_extensions.TypeVar("E", covariant=True, default=RoomEvent)
else:
    E = TypeVar("E", covariant=True)


class Frames:
    """Server-sent events out of bytes, however these are cut."""

    def __init__(self) -> None:
        self._rest = b""
        self._type, self._id = "", None  # type: tuple[str, str | None]
        self._data: list[str] = []

    def feed(self, data: bytes) -> Iterator[tuple[str, str, str | None]]:
        """Gives type, data and id of each event that is complete."""
        *lines, self._rest = (self._rest + data).split(b"\n")
        if len(self._rest) > EVENT_BYTES:
            raise SwarmOracleError(f"a line of the event stream exceeds {EVENT_BYTES} bytes")
        for line in lines:
            name, _, value = line.rstrip(b"\r").decode(errors="replace").partition(":")
            value = value.removeprefix(" ")
            if name == "event":
                self._type = value
            elif name == "data":
                self._data.append(value)
            elif name == "id":
                self._id = value
            elif not name and not value and not line.startswith(b":"):
                whole = (self._type or "message", "\n".join(self._data), self._id)
                self._type, self._data, self._id = "", [], None
                yield whole


class Subscription(Protocol):
    """What a stream asks for, and what it has delivered."""

    cursor: str | None

    def request(self) -> tuple[str, dict[str, str]]: ...

    def broke(self) -> None: ...

    def take(self, data: bytes) -> Iterator[Event]: ...


class Watching:
    """The state of a watch. Only the last event of a revision carries the cursor, so a revision is
    held until it is complete: one that is cut off is sent again, and delivered once."""

    def __init__(self, prefix: str | None, locks: str | None, leases: bool, after: int | str | None) -> None:
        self.cursor = None if after is None else str(after)
        self._filters = {"prefix": prefix, "locks": locks, "leases": "true" if leases else None}
        self._frames = Frames()
        self._held: list[Event] = []

    def request(self) -> tuple[str, dict[str, str]]:
        query = urlencode(given({**self._filters, "after": self.cursor}))
        return "/v1/watch" + (f"?{query}" if query else ""), {}

    def broke(self) -> None:
        self._frames, self._held = Frames(), []

    def take(self, data: bytes) -> Iterator[Event]:
        for name, text, cursor in self._frames.feed(data):
            if name == "compacted":
                oldest = json.loads(text)["oldest"]
                raise Compacted(f"revisions up to {oldest} were compacted: list the keys again and watch from there")
            if text and name != "bookmark":
                self._held.append(event_of(name, json.loads(text)))
            if len(self._held) > REMEMBERED:
                raise SwarmOracleError(f"a revision has over {REMEMBERED} events")
            if cursor:
                held, self._held = self._held, []
                yield from held[:-1]
                self.cursor = cursor
                yield from held[-1:]


class Following:
    """What was seen of some rooms. The cursor stands at the last event of a batch only: when one is
    cut, the next node sends all of it again, and what was given already is passed over."""

    def __init__(self, rooms: Sequence[str], after: str | None, verifies: bool = False) -> None:
        if not rooms:
            raise ValueError("no topic given: pass one such as 'questions' or f'question:{question.id}'")
        self.cursor = after
        self._rooms = ",".join(rooms)
        self._verifies = verifies
        self._frames = Frames()
        self._given: Counter[str] = Counter()
        """Came since the cursor, on this connection."""
        self._known: Counter[str] = Counter()
        """Was given on earlier ones, and is to come again."""

    def request(self) -> tuple[str, dict[str, str]]:
        """The path, and header fields for cursors that are too long for one."""
        query, headers = {"rooms": self._rooms}, {}
        if self.cursor is not None and len(self.cursor) > 2_000:
            headers["Last-Event-ID"] = self.cursor
        elif self.cursor is not None:
            query["after"] = self.cursor
        return f"/v1/events?{urlencode(query, safe=':,')}", headers

    def broke(self) -> None:
        """What came since the cursor will come again."""
        self._frames = Frames()
        self._known.update(self._given)
        self._given.clear()
        while len(self._known) > REMEMBERED:
            del self._known[next(iter(self._known))]

    def take(self, data: bytes) -> Iterator[Event]:
        """Gives what is new."""
        for name, text, cursor in self._frames.feed(data):
            raw = json.loads(text) if text else None
            if self._verifies and isinstance(raw, dict) and "question:new" in (name, raw.get("type")):
                from ._signing.reads import verified_event

                raw = verified_event(raw)
            event = event_of(name, raw) if isinstance(raw, dict) else None
            is_new = event is not None and name != "bookmark" and not self._is_known(event.id)
            if name == "reset":
                self._given.clear()
                self._known.clear()
            if cursor:
                self.cursor = cursor
                self._given.clear()
            if event is not None and is_new:
                yield event

    def _is_known(self, name: str | None) -> bool:
        if name is None:  # A state: the present one may be told again.
            return False
        self._given[name] += 1
        if name not in self._known:
            return False
        self._known[name] -= 1
        if self._known[name] == 0:
            del self._known[name]
        return True


class Stop:
    """Ends a stream, also one that another thread waits for."""

    def __init__(self) -> None:
        self.flag = threading.Event()
        self.response: httpx2.Response | None = None
        self.process = os.getpid()

    def set(self) -> None:
        if self.process != os.getpid():
            return  # Shutting the socket down would end the parent's stream.
        self.flag.set()
        response = self.response
        stream = None if response is None else response.extensions.get("network_stream")
        connection = None if stream is None else stream.get_extra_info("socket")
        if connection is not None:
            try:
                connection.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass  # It has ended by itself.


class _Rounds:
    """The tries of a stream, for both clients."""

    def __init__(self, nodes: Nodes, following: Subscription, patience: float) -> None:
        self._nodes = nodes
        self._following = following
        self._tries = Tries(nodes, time.monotonic(), patience)
        self._was_open = False
        self._failure: str | None = None

    def request(self, http: httpx2.Client | httpx2.AsyncClient) -> httpx2.Request:
        path, headers = self._following.request()
        timeout = httpx2.Timeout(TRY_SECONDS, connect=CONNECT_SECONDS)
        headers = {**self._tries.headers(path), **headers, "Accept": "text/event-stream"}
        url = self._nodes.urls[self._tries.node] + self._nodes.scoped(path)
        return http.build_request("GET", url, headers=headers, timeout=timeout)

    def accepted(self, response: httpx2.Response) -> None:
        """Takes a success, which must be a stream."""
        if not response.headers.get("Content-Type", "").startswith("text/event-stream"):
            node = self._nodes.urls[self._tries.node]
            raise SwarmOracleError(f"{node} did not return an event stream: is it a node?")
        self._nodes.preferred = self._tries.node
        self._was_open = True
        # From here on the transport waits for events, which may take longer than an answer.
        response.request.extensions["timeout"]["read"] = SILENCE_SECONDS

    def came(self) -> None:
        self._tries.succeeded(time.monotonic())

    def refused(self, response: httpx2.Response) -> SwarmOracleError:
        """The error of an answer that is no stream; raises it when no node would do better."""
        node = self._nodes.urls[self._tries.node]
        after = response.headers.get("Retry-After")
        error = refusal(response.status_code, after, response.content, node)
        # A swarm is unknown between its termination and its restore.
        if not passes(error) and not (self._was_open and error.kind == "unknown-swarm"):
            raise error
        return error

    def failed(self, trouble: Exception) -> float:
        """Gives the seconds until the next try."""
        self._following.broke()
        node = self._nodes.urls[self._tries.node]
        self._failure = f"{node}: {str(trouble) or type(trouble).__name__}"
        pause = self._tries.failed(time.monotonic(), trouble)
        if pause is None:
            if isinstance(trouble, SwarmOracleError) and trouble.kind == "unknown-swarm":
                raise trouble
            reason = f"no node was streaming for {self._tries.timeout:g} s"
            raise Unreachable(f"{reason}; {self._failure}; resume with after=stream.cursor")
        return pause

    def timed_out(self) -> None:
        """Raises if the stream's seconds were spent on failed attempts, which is not the same as no events."""
        if self._failure is not None and not self._was_open:
            raise Unreachable(f"no node was streaming; {self._failure}") from None


def _check_process(process: int) -> None:
    if process != os.getpid():
        raise SwarmOracleError("this stream was opened before a fork: open a new one with after=stream.cursor")


class EventStream(Iterator[E], Generic[E]):
    """An iterator of events. Iterate from one thread; any thread can call `close()`."""

    def __init__(
        self,
        http: httpx2.Client,
        nodes: Nodes,
        following: Subscription,
        stop: Stop,
        seconds: float | None,
        patience: float,
    ) -> None:
        self._following = following
        self._stop = stop
        # The generator does not know this object: it ends when a loop is left and nobody has it.
        self._events = _follow(http, nodes, following, stop, seconds, patience)

    @property
    def cursor(self) -> str | None:
        """The cursor to resume from, with `events(..., after=cursor)`."""
        return self._following.cursor

    def __next__(self) -> E:
        _check_process(self._stop.process)
        return cast(E, next(self._events))

    def close(self) -> None:
        """Closes the stream, and unblocks a thread that is waiting for an event."""
        self._stop.set()

    def __enter__(self) -> EventStream[E]:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _follow(
    http: httpx2.Client,
    nodes: Nodes,
    following: Subscription,
    stop: Stop,
    seconds: float | None,
    patience: float,
) -> Iterator[Event]:
    rounds = _Rounds(nodes, following, patience)
    started = time.monotonic()
    timer = None if seconds is None else threading.Timer(max(seconds, 0), stop.set)
    if timer is not None:
        timer.daemon = True
        timer.start()
    try:
        while not stop.flag.is_set():
            trouble: Exception = SwarmOracleError("the stream ended")
            try:
                response = http.send(rounds.request(http), stream=True)
                try:
                    stop.response = response
                    if stop.flag.is_set():
                        return  # Whoever set it may not have seen the response yet.
                    if response.status_code != 200:
                        response.read()
                        trouble = rounds.refused(response)
                    else:
                        rounds.accepted(response)
                        for data in response.iter_bytes():
                            rounds.came()
                            for event in following.take(data):
                                if stop.flag.is_set():
                                    return
                                yield event
                finally:
                    stop.response = None
                    response.close()
            except httpx2.TransportError as error:
                trouble = error
            except RuntimeError:
                if not stop.flag.is_set():  # Otherwise the client was closed.
                    raise
            if stop.flag.is_set() or stop.flag.wait(rounds.failed(trouble)):
                break
        if seconds is not None and time.monotonic() - started >= seconds:
            rounds.timed_out()
    finally:
        if timer is not None:
            timer.cancel()


class AsyncEventStream(AsyncIterator[E], Generic[E]):
    """An async iterator of events. To close it, leave the loop, cancel the task or call `aclose()`."""

    def __init__(
        self,
        http: httpx2.AsyncClient,
        nodes: Nodes,
        following: Subscription,
        seconds: float | None,
        patience: float,
    ) -> None:
        self._following = following
        self._process = os.getpid()
        self._events = _follow_async(http, nodes, following, seconds, patience)

    @property
    def cursor(self) -> str | None:
        """The cursor to resume from, with `events(..., after=cursor)`."""
        return self._following.cursor

    async def __anext__(self) -> E:
        _check_process(self._process)
        return cast(E, await anext(self._events))

    async def aclose(self) -> None:
        """Closes the stream."""
        if self._process == os.getpid():
            await self._events.aclose()

    async def __aenter__(self) -> AsyncEventStream[E]:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()


async def _follow_async(
    http: httpx2.AsyncClient,
    nodes: Nodes,
    following: Subscription,
    seconds: float | None,
    patience: float,
) -> AsyncGenerator[Event, None]:
    rounds = _Rounds(nodes, following, patience)
    end = None if seconds is None else asyncio.get_running_loop().time() + seconds
    try:
        while True:
            if http.is_closed:
                return
            trouble: Exception = SwarmOracleError("the stream ended")
            try:
                async with asyncio.timeout_at(end):
                    response = await http.send(rounds.request(http), stream=True)
                try:
                    if response.status_code != 200:
                        await response.aread()
                        trouble = rounds.refused(response)
                    else:
                        rounds.accepted(response)
                        chunks = response.aiter_bytes()
                        while True:
                            async with asyncio.timeout_at(end):
                                data = await anext(chunks, None)
                            if data is None:
                                break
                            rounds.came()
                            for event in following.take(data):
                                yield event
                finally:
                    await response.aclose()
            except httpx2.TransportError as error:
                trouble = error
            pause = rounds.failed(trouble)
            async with asyncio.timeout_at(end):
                await asyncio.sleep(pause)
    except TimeoutError:
        rounds.timed_out()
