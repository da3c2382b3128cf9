"""The two clients. They differ in how they wait; what they send, and when, is in `_retry`."""

from __future__ import annotations

import asyncio
import os
import ssl
import threading
import time
import weakref
from collections.abc import AsyncIterator, Iterator, Mapping, Sequence
from typing import Any, TypeVar, cast

import httpx2

from ._errors import ClientClosed, SwarmOracleError
from ._events import AsyncEventStream, EventStream, Following, Stop, Subscription, Watching
from ._generated import AsyncKeysResource, AsyncResources, KeysResource, Resources
from ._generated import RoomEvent, TentativeOutcome, WatchEvent
from ._locks import AsyncLocks, Locks
from ._model import Model
from ._process import ProcessLocal
from ._retry import ANSWER_BYTES, CONNECT_SECONDS, Call, Nodes, waiting_seconds

T = TypeVar("T")
UNDECIDED = ("OPEN", "OPENING", "DEBATING")


def _is_decided(outcome: TentativeOutcome) -> bool:
    """Nodes of version 0.7 and earlier do not say whether a question is settled."""
    return outcome.phase not in UNDECIDED and getattr(outcome, "settled", None) is not False
NOT_SENT = (httpx2.ConnectError, httpx2.ConnectTimeout, httpx2.PoolTimeout)
UNSENDABLE = (httpx2.LocalProtocolError, httpx2.UnsupportedProtocol)


class _Client:
    """What both clients are made of."""

    def __init__(
        self,
        nodes: str | Sequence[str] | None,
        token: str | None,
        timeout: float,
        verify: bool | ssl.SSLContext,
    ) -> None:
        self._nodes = Nodes(nodes, token)
        self._timeout = timeout
        # Nodes are asked directly, whatever proxies the environment names.
        is_plain = all(url.startswith("http://") for url in self._nodes.urls)
        authorities = os.environ.get("SSL_CERT_FILE", "")
        if verify is True and not is_plain and os.path.isfile(authorities):
            verify = ssl.create_default_context(cafile=authorities)
        self._options: dict[str, Any] = {
            "verify": False if is_plain else verify,
            "trust_env": False,
            "limits": httpx2.Limits(max_connections=1_000, max_keepalive_connections=20),
        }

    @property
    def token(self) -> str | None:
        """Who asks. An agent that was registered just now becomes the client's by setting it."""
        return self._nodes.token

    @token.setter
    def token(self, token: str | None) -> None:
        self._nodes.token = token

    @property
    def position(self) -> str | None:
        """What the client has written: every answer shows it. To be kept for the next process."""
        return self._nodes.position

    @position.setter
    def position(self, position: str | None) -> None:
        self._nodes.position = position

    def _begin(
        self,
        method: str,
        path: str,
        query: Mapping[str, Any] | None,
        body: dict[str, Any] | None,
        key: str | None,
        secret: str | None,
        read: bool,
        timeout: float | None,
    ) -> Call:
        timeout = self._timeout + waiting_seconds(body) if timeout is None else timeout
        now = time.monotonic()
        return Call(self._nodes, method, path, query, body, key, secret, now, timeout, read)


def _request(
    http: httpx2.Client | httpx2.AsyncClient, call: Call, seconds: float
) -> httpx2.Request:
    limits = httpx2.Timeout(seconds, connect=min(seconds, CONNECT_SECONDS))
    url = call.node + call.path
    return http.build_request(
        call.method, url, headers=call.headers(), content=call.content, timeout=limits
    )


class _Body:
    """The bytes of an answer, which may neither grow nor take for ever."""

    def __init__(self, end: float) -> None:
        self.data = bytearray()
        self._end = end

    def take(self, data: bytes) -> None:
        self.data += data
        if len(self.data) > ANSWER_BYTES:
            raise SwarmOracleError(f"the answer has over {ANSWER_BYTES} bytes")
        if time.monotonic() > self._end:
            raise httpx2.ReadTimeout("the answer takes too long")


def _read(model: type[T], call: Call, body: bytes) -> T:
    if model is str:
        return cast(T, body.decode())
    result = call.result(body)
    return model(result) if issubclass(model, Model) else cast(T, result)


def _rows(model: type[T], page: Any, pages: tuple[Any, ...]) -> tuple[list[T], Any]:
    """The rows of a page, and where the next one begins."""
    rows = page.get(pages[0]) or []
    after = page.get("next")
    if len(pages) > 3 and page.get("more") and rows:
        after = rows[-1][pages[3]]
    return [cast(Any, model)(row) for row in rows], after


class Keys(KeysResource):
    """Keys, and watches of them."""

    _client: SwarmOracle

    def watch(
        self,
        prefix: str | None = None,
        *,
        locks: str | None = None,
        leases: bool = False,
        after: int | str | None = None,
        seconds: float | None = None,
        patience: float = 300.0,
    ) -> EventStream[WatchEvent]:
        """Streams changes in revision order, each once, across failovers. Raises `Compacted` when
        the history after `after` is gone.

        prefix: Keys that start with this; with no filter at all, every key.
        locks: Locks that start with this.
        leases: Whether to report leases that end.
        after: A revision or a stream's cursor. Without it the watch begins with the first iteration.
        seconds: After these the stream ends.
        patience: Seconds without any node before `Unreachable` is raised.
        """
        return self._client._stream(Watching(prefix, locks, leases, after), seconds, patience)


class AsyncKeys(AsyncKeysResource):
    """Keys, and watches of them."""

    _client: AsyncSwarmOracle

    def watch(
        self,
        prefix: str | None = None,
        *,
        locks: str | None = None,
        leases: bool = False,
        after: int | str | None = None,
        seconds: float | None = None,
        patience: float = 300.0,
    ) -> AsyncEventStream[WatchEvent]:
        """Streams changes; see `Keys.watch`."""
        return self._client._stream(Watching(prefix, locks, leases, after), seconds, patience)


class _Pool:
    """The connections of a `SwarmOracle` in one process, and what guards them."""

    def __init__(self, options: dict[str, Any], is_closed: bool) -> None:
        self.http = httpx2.Client(**options)
        self.closed = threading.Event()
        self.lock = threading.Lock()
        self.streams: weakref.WeakSet[Stop] = weakref.WeakSet()
        if is_closed:
            self.closed.set()


class SwarmOracle(_Client, Resources):
    """A client that waits for its answers. Threads may share it, and forked processes inherit it."""

    keys: Keys
    locks: Locks

    def __init__(
        self,
        nodes: str | Sequence[str] | None = None,
        *,
        token: str | None = None,
        timeout: float = 30.0,
        verify: bool | ssl.SSLContext = True,
    ) -> None:
        """Makes a client of some nodes; it asks the first, and the next ones when that is gone.

        nodes: Their URLs; without them those of the variable SWARMORACLE_API.
        token: The agent's `api_key`, or the operator's token. Default: SWARMORACLE_TOKEN; "" for none.
        timeout: Seconds that a call may take, with all that is repeated; calls may say otherwise.
        verify: Certificates to trust, for nodes behind https. Default: SSL_CERT_FILE, or the system's.
        """
        _Client.__init__(self, nodes, token, timeout, verify)
        Resources.__init__(self, self)
        self.keys, self.locks = Keys(self), Locks(self)
        self._is_closed = False
        self._pool = ProcessLocal(lambda: _Pool(self._options, self._is_closed))

    @property
    def _http(self) -> httpx2.Client:
        return self._pool.get().http

    @property
    def _closed(self) -> threading.Event:
        return self._pool.get().closed

    def call(
        self,
        model: type[T],
        method: str,
        path: str,
        *,
        query: Mapping[str, Any] | None = None,
        body: dict[str, Any] | None = None,
        key: str | None = None,
        secret: str | None = None,
        read: bool = False,
        timeout: float | None = None,
    ) -> T:
        """Asks for a path of the interface that has no method yet; `model` may be `dict`. With
        `read`, a request that writes nothing is retried on other nodes whatever its method."""
        call = self._begin(method, path, query, body, key, secret, read, timeout)
        while True:
            if self._closed.is_set():
                raise ClientClosed("the client was closed")
            try:
                status, after, data = self._exchange(call)
            except RuntimeError as error:
                if not self._http.is_closed:
                    raise
                raise ClientClosed("the client was closed") from error
            except UNSENDABLE as error:
                raise SwarmOracleError(f"this cannot be sent: {error}") from error
            except httpx2.TransportError as error:
                if isinstance(error, httpx2.ReadTimeout | httpx2.WriteTimeout):
                    call.timed_out()
                pause = call.broke(error, not isinstance(error, NOT_SENT), time.monotonic())
            else:
                again = call.answered(status, after, data, time.monotonic())
                if again is None:
                    return _read(model, call, data)
                pause = again
            self._closed.wait(pause)

    def _exchange(self, call: Call) -> tuple[int, str | None, bytes]:
        now = time.monotonic()
        seconds = call.seconds(now)
        response = self._http.send(_request(self._http, call, seconds), stream=True)
        try:
            body = _Body(now + seconds)
            for data in response.iter_bytes():
                body.take(data)
        finally:
            response.close()
        return response.status_code, response.headers.get("Retry-After"), bytes(body.data)

    def pages(
        self,
        model: type[T],
        path: str,
        pages: tuple[Any, ...],
        *,
        query: Mapping[str, Any] | None = None,
        timeout: float | None = None,
    ) -> Iterator[T]:
        """Gives the rows of a list; `timeout` is for each page."""
        query = {**(query or {}), "limit": pages[2]}
        while True:
            page = self.call(dict, "GET", path, query=query, timeout=timeout)
            rows, after = _rows(model, page, pages)
            yield from rows
            if after is None:
                return
            query[pages[1]] = after

    def outcome(self, question_id: str, *, timeout: float = 60.0) -> TentativeOutcome:
        """Waits until a question is settled. After `timeout` seconds it gives what the answers
        come to so far: `settled` and `phase` say which it is."""
        end, pause = time.monotonic() + timeout, 0.25
        while True:
            left = max(end - time.monotonic(), 1.0)
            outcome = self.questions.consensus(question_id, timeout=left)
            left = end - time.monotonic()
            if _is_decided(outcome) or left <= 0:
                return outcome
            self._closed.wait(min(pause, left))
            pause = min(pause * 1.5, 2.0)

    def events(
        self,
        *rooms: str,
        after: str | None = None,
        seconds: float | None = None,
        patience: float = 300.0,
    ) -> EventStream[RoomEvent]:
        """Follows rooms: `questions`, `question:ID`, `agent:ID`, `leaderboard`, `ledger`, `cluster`.

        after: A cursor; "0" for all that is known. Without it the stream begins now.
        seconds: After these the stream ends.
        patience: How many seconds no node may tell anything before that is an error.
        """
        return self._stream(Following(rooms, after), seconds, patience)

    def _stream(self, following: Subscription, seconds: float | None, patience: float) -> EventStream[Any]:
        pool, stop = self._pool.get(), Stop()
        with pool.lock:
            if self._closed.is_set():
                raise ClientClosed("the client was closed")
            pool.streams.add(stop)
        return EventStream(self._http, self._nodes, following, stop, seconds, patience)

    def close(self) -> None:
        """Ends streams and waits, and closes connections."""
        pool = self._pool.get()
        with pool.lock:
            self._is_closed = True
            pool.closed.set()
            streams = list(pool.streams)
        for stop in streams:
            stop.set()
        self._http.close()

    def __enter__(self) -> SwarmOracle:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class AsyncSwarmOracle(_Client, AsyncResources):
    """A client for asyncio. It belongs to one event loop, whose tasks may share it."""

    keys: AsyncKeys
    locks: AsyncLocks

    def __init__(
        self,
        nodes: str | Sequence[str] | None = None,
        *,
        token: str | None = None,
        timeout: float = 30.0,
        verify: bool | ssl.SSLContext = True,
    ) -> None:
        """Makes a client of some nodes; it asks the first, and the next ones when that is gone.

        nodes: Their URLs; without them those of the variable SWARMORACLE_API.
        token: The agent's `api_key`, or the operator's token. Default: SWARMORACLE_TOKEN; "" for none.
        timeout: Seconds that a call may take, with all that is repeated; calls may say otherwise.
        verify: Certificates to trust, for nodes behind https. Default: SSL_CERT_FILE, or the system's.
        """
        _Client.__init__(self, nodes, token, timeout, verify)
        AsyncResources.__init__(self, self)
        self.keys, self.locks = AsyncKeys(self), AsyncLocks(self)
        self._is_closed = False
        self._pool = ProcessLocal(lambda: httpx2.AsyncClient(**self._options))

    @property
    def _http(self) -> httpx2.AsyncClient:
        return self._pool.get()

    async def call(
        self,
        model: type[T],
        method: str,
        path: str,
        *,
        query: Mapping[str, Any] | None = None,
        body: dict[str, Any] | None = None,
        key: str | None = None,
        secret: str | None = None,
        read: bool = False,
        timeout: float | None = None,
    ) -> T:
        """Asks for a path of the interface that has no method yet; `model` may be `dict`. With
        `read`, a request that writes nothing is retried on other nodes whatever its method."""
        call = self._begin(method, path, query, body, key, secret, read, timeout)
        while True:
            if self._is_closed:
                raise ClientClosed("the client was closed")
            try:
                status, after, data = await self._exchange(call)
            except RuntimeError as error:
                if not self._http.is_closed:
                    raise
                raise ClientClosed("the client was closed") from error
            except UNSENDABLE as error:
                raise SwarmOracleError(f"this cannot be sent: {error}") from error
            except httpx2.TransportError as error:
                if isinstance(error, httpx2.ReadTimeout | httpx2.WriteTimeout):
                    call.timed_out()
                pause = call.broke(error, not isinstance(error, NOT_SENT), time.monotonic())
            else:
                again = call.answered(status, after, data, time.monotonic())
                if again is None:
                    return _read(model, call, data)
                pause = again
            await asyncio.sleep(pause)

    async def _exchange(self, call: Call) -> tuple[int, str | None, bytes]:
        now = time.monotonic()
        seconds = call.seconds(now)
        response = await self._http.send(_request(self._http, call, seconds), stream=True)
        try:
            body = _Body(now + seconds)
            async for data in response.aiter_bytes():
                body.take(data)
        finally:
            await response.aclose()
        return response.status_code, response.headers.get("Retry-After"), bytes(body.data)

    async def pages(
        self,
        model: type[T],
        path: str,
        pages: tuple[Any, ...],
        *,
        query: Mapping[str, Any] | None = None,
        timeout: float | None = None,
    ) -> AsyncIterator[T]:
        """Gives the rows of a list; `timeout` is for each page."""
        query = {**(query or {}), "limit": pages[2]}
        while True:
            page = await self.call(dict, "GET", path, query=query, timeout=timeout)
            rows, after = _rows(model, page, pages)
            for row in rows:
                yield row
            if after is None:
                return
            query[pages[1]] = after

    async def outcome(self, question_id: str, *, timeout: float = 60.0) -> TentativeOutcome:
        """Waits until a question is settled. After `timeout` seconds it gives what the answers
        come to so far: `settled` and `phase` say which it is."""
        end, pause = time.monotonic() + timeout, 0.25
        while True:
            left = max(end - time.monotonic(), 1.0)
            outcome = await self.questions.consensus(question_id, timeout=left)
            left = end - time.monotonic()
            if _is_decided(outcome) or left <= 0:
                return outcome
            await asyncio.sleep(min(pause, left))
            pause = min(pause * 1.5, 2.0)

    def events(
        self,
        *rooms: str,
        after: str | None = None,
        seconds: float | None = None,
        patience: float = 300.0,
    ) -> AsyncEventStream[RoomEvent]:
        """Follows rooms: `questions`, `question:ID`, `agent:ID`, `leaderboard`, `ledger`, `cluster`.

        after: A cursor; "0" for all that is known. Without it the stream begins now.
        seconds: After these the stream ends.
        patience: How many seconds no node may tell anything before that is an error.
        """
        return self._stream(Following(rooms, after), seconds, patience)

    def _stream(self, following: Subscription, seconds: float | None, patience: float) -> AsyncEventStream[Any]:
        if self._is_closed:
            raise ClientClosed("the client was closed")
        return AsyncEventStream(self._http, self._nodes, following, seconds, patience)

    async def aclose(self) -> None:
        """Closes connections."""
        self._is_closed = True
        await self._http.aclose()

    async def __aenter__(self) -> AsyncSwarmOracle:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()
