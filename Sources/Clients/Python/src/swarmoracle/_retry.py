"""Which node is asked, when, and with what. Nothing in here sends, waits or looks at a clock, so
that the client that waits and the one that is awaited do the same."""

from __future__ import annotations

import datetime
import json
import math
import os
import random
import secrets
import threading
import uuid
from collections import Counter
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any
from urllib.parse import quote, urlencode, urlsplit

from ._errors import SwarmOracleError, Unreachable, refusal
from ._position import joined
from ._process import ProcessLocal

if TYPE_CHECKING:
    from ._signing.key import Key

FIRST_PAUSE = 0.5
LONGEST_PAUSE = 8.0
CONNECT_SECONDS = 3.0
TRY_SECONDS = 8.0
"""The timeout of an attempt: the node's default of five seconds, and a margin for the network."""
NODE_SECONDS = 5.0
SOCKET_SECONDS_MAX = 86_400.0
"""Sockets refuse an infinite timeout."""
UNKNOWN_LEASE_SECONDS = 3.0
ANSWER_BYTES = 64 << 20
# The key files of the agents that this process has registered, by token, so that a token selects its key.
REGISTERED_KEYS: dict[str, str] = {}


class Nodes:
    """What all calls of a client share: its nodes, which one answers, and the last position."""

    def __init__(self, nodes: str | Sequence[str] | None, token: str | None, swarm: str | None = None) -> None:
        self.swarm = (os.environ.get("SWARMORACLE_SWARM", "").strip() if swarm is None else swarm) or "main"
        if nodes is None:
            nodes = os.environ.get("SWARMORACLE_API", "")
        names = nodes.split(",") if isinstance(nodes, str) else nodes
        self.urls = list(dict.fromkeys(_url(name.strip()) for name in names if name.strip()))
        if not self.urls:
            raise ValueError("no node given: pass its URL, or set SWARMORACLE_API")
        if token is None:
            token = os.environ.get("SWARMORACLE_TOKEN", "").strip()
        self.key: Key | None = None
        self.token = token
        self.preferred = 0
        # The shortest TTL of the leases that the client has seen.
        self.lease_seconds: float | None = None
        self.position: str | None = None
        self._lock = ProcessLocal(threading.Lock)

    @property
    def token(self) -> str | None:
        return self._token

    @token.setter
    def token(self, token: str | None) -> None:
        if token and (token in REGISTERED_KEYS or "swarmoracle.key/" in token):
            return self.use_key(REGISTERED_KEYS.get(token, token))
        if token is not None and not (token.isascii() and token.isprintable() and " " not in token):
            raise ValueError("invalid token: it must be one word of visible ASCII characters")
        self._token = token or None

    def use_key(self, source: str | os.PathLike[str]) -> None:
        """Takes the swarm, the token and the signing key from a key file's path or text."""
        try:
            from ._signing.key import load
        except ImportError as error:
            raise ImportError("a signing key needs PyNaCl: install swarmoracle[signing]") from error
        self.key, self._token = load(source)
        self.swarm = self.key.swarm

    def scoped(self, path: str) -> str:
        """Returns a path within the client's swarm."""
        if self.swarm == "main" or path.startswith(("/v1/swarms", "/health")):
            return path
        return f"/v1/swarms/{quote(self.swarm, safe='')}{path.removeprefix('/v1')}"

    def follow(self, hosts: Sequence[str], asked: str) -> None:
        """Adds the hosts that a node has named, with that node's scheme, so that TLS is never dropped."""
        with self._lock.get():
            added = [_url(f"{urlsplit(asked).scheme}://{host.split('://')[-1]}") for host in hosts]
            self.urls = list(dict.fromkeys(self.urls + added))

    def saw(self, position: str) -> None:
        """Takes the position of a write; several threads may bring theirs at once."""
        with self._lock.get():
            self.position = joined(self.position, position)

    def forget(self, position: str | None) -> None:
        """Goes on without a position, unless there is a later one."""
        with self._lock.get():
            if self.position == position:
                self.position = None


def _url(name: str) -> str:
    url = (name if "://" in name else f"http://{name}").rstrip("/")
    parts = urlsplit(url)
    if parts.scheme not in ("http", "https") or not parts.hostname:
        raise ValueError(f"{name!r} is not a valid node URL, such as http://127.0.0.1:8001")
    return url


class Tries:
    """When which node is asked next. One that could not is left alone for half a second, twice as
    long each further time, up to eight seconds, less up to a quarter by chance; or for as long as
    it wants. Meanwhile the others are asked, at once."""

    def __init__(self, nodes: Nodes, now: float, timeout: float) -> None:
        self.node = nodes.preferred
        self.timeout = timeout
        self._nodes = nodes
        self._deadline = now + timeout
        self._ready = [now] * len(nodes.urls)
        self._failures = [0] * len(nodes.urls)
        self._position: str | None = None
        self._is_behind = False

    def headers(self, path: str) -> dict[str, str]:
        """Who asks, and what the answer must have seen."""
        token = self._nodes.token
        self._position = self._nodes.position if path.startswith("/v1/") else None
        headers = {} if token is None else {"Authorization": f"Bearer {token}"}
        return headers if self._position is None else {**headers, "X-Position": self._position}

    def left(self, now: float) -> float:
        """Seconds until the end."""
        return self._deadline - now

    def succeeded(self, now: float) -> None:
        """Whatever goes wrong from now on is new trouble."""
        self._deadline = now + self.timeout
        self._failures = [0] * len(self._failures)
        self._is_behind = False

    def failed(self, now: float, trouble: Exception) -> float | None:
        """Turns to the next node; gives the seconds to wait before, or `None` when time is up."""
        if _is_stale(trouble) and self._position is not None:
            self._nodes.forget(self._position)
            return 0.0
        if isinstance(trouble, SwarmOracleError) and trouble.kind == "wrong-node":
            self._nodes.follow((trouble.raw or {}).get("hosts", []), self._nodes.urls[self.node])
            added = len(self._nodes.urls) - len(self._ready)
            self._ready += [now] * added
            self._failures += [0] * added
        count, node = len(self._ready), self.node
        retry_after = getattr(trouble, "retry_after", None)
        if getattr(trouble, "kind", "") == "read-only":
            pause = math.inf
        elif not retry_after:
            pause = min(FIRST_PAUSE * 2 ** min(self._failures[node], 10), LONGEST_PAUSE)
            pause *= 1 - random.random() / 4
            # The last try comes a second before the end, so that it can still succeed.
            last = self.left(now) - 1
            pause = min(pause, last) if last > 0 else self.timeout
        else:
            pause = retry_after
        self._ready[node] = now + pause
        self._failures[node] += 1
        self._is_behind |= getattr(trouble, "kind", "") == "not-ready"
        if self._is_behind and all(self._failures):
            # Who took the last write is gone, and the others have not heard of it.
            self._nodes.forget(self._position)
        order = [(node + step) % count for step in range(1, count + 1)]
        self.node = min(order, key=lambda other: max(self._ready[other], now))
        wait = max(self._ready[self.node] - now, 0.0)
        return wait if wait < self.left(now) else None


class Call:
    """One call from its first try to its result or error."""

    def __init__(
        self,
        nodes: Nodes,
        method: str,
        path: str,
        query: Mapping[str, Any] | None,
        body: dict[str, Any] | None,
        key: str | None,
        secret: str | None,
        now: float,
        timeout: float,
        read: bool = False,
    ) -> None:
        if timeout <= 0:
            raise ValueError(f"the timeout must be positive, not {timeout} s")
        self.method = method
        path = nodes.scoped(path)
        self.path = path + (f"?{urlencode({k: _text(v) for k, v in query.items()})}" if query else "")
        self._nodes = nodes
        self._key = key
        self._secret = secret
        if secret is not None and body is not None and secret not in body:
            # The node could not tell its own one again, if the answer to the first try was lost.
            body = {**body, secret: ("so_admin_" if secret == "adminToken" else "so_") + secrets.token_hex(32)}
        self._body = body
        self.content = None if body is None else json.dumps(body, allow_nan=False, default=_json_string).encode()
        # Without a key a write could be done twice.
        self._is_read = read or method == "GET"
        self._is_repeatable = self._is_read or key is not None
        node_seconds = max(_seconds(query, "timeout"), NODE_SECONDS)
        self._try_seconds = TRY_SECONDS + node_seconds - NODE_SECONDS + waiting_seconds(body or query)
        if "/leases/" in path and path.endswith("/keepalive"):
            # It must leave a node that hangs while the lease lasts.
            self._try_seconds = min(self._try_seconds, (nodes.lease_seconds or UNKNOWN_LEASE_SECONDS) / 6)
        self._timeouts: Counter[str] = Counter()
        self._may_be_done = False
        self._uses_new_key = False
        self._tries = Tries(nodes, now, timeout)
        self._troubles: dict[str, str] = {}

    @property
    def node(self) -> str:
        """Who is asked now."""
        return self._nodes.urls[self._tries.node]

    @property
    def _new_key(self) -> str | None:
        """The API key in the request, once an attempt may have put it into effect."""
        return (self._body or {}).get(self._secret) if self._secret and self._may_be_done else None

    def headers(self) -> dict[str, str]:
        headers = self._tries.headers(self.path)
        if self._uses_new_key:
            headers["Authorization"] = f"Bearer {self._new_key}"
        if self.content is not None:
            headers["Content-Type"] = "application/json"
        return headers if self._key is None else {**headers, "Idempotency-Key": self._key}

    def seconds(self, now: float) -> float:
        """The timeout of this attempt. It doubles each time the node has timed out, so that a slow
        call succeeds if its own timeout allows; a call that cannot be retried gets all that is left."""
        needed = self._try_seconds * 2.0 ** min(self._timeouts[self.node], 10)
        return max(min(needed if self._is_repeatable else SOCKET_SECONDS_MAX, self._tries.left(now)), 0.01)

    def timed_out(self) -> None:
        """Notes that the current node did not answer within the attempt's timeout."""
        self._timeouts[self.node] += 1

    def answered(self, status: int, retry_after: str | None, body: bytes, now: float) -> float | None:
        """Takes an answer: gives `None` when it is the result, or the seconds until the next try."""
        if 200 <= status < 300:
            self._nodes.preferred = self._tries.node
            return None
        error = refusal(status, retry_after, body, self.node)
        error.idempotency_key, error.api_key = self._key, self._new_key
        if status == 401 and self._new_key is not None and not self._uses_new_key:
            # An attempt whose response was lost has replaced the key that this one was sent with.
            self._uses_new_key = True
            return 0.0
        is_unknown = status in (502, 504)
        if not passes(error) or is_unknown and not self._is_repeatable:
            raise error
        return self._again(error, is_unknown, now)

    def broke(self, trouble: Exception, is_sent: bool, now: float) -> float:
        """Takes that there is no answer; gives the seconds until the next try."""
        text = f"{self.node}: {str(trouble) or type(trouble).__name__}"
        error: SwarmOracleError = Unreachable(text)
        if is_sent and not self._is_repeatable:
            error = SwarmOracleError.of(
                "outcome-unknown", f"{text}; the write may have been applied: check before you retry"
            )
            raise error from None
        return self._again(error, is_sent, now)

    def _again(self, error: SwarmOracleError, may_be_done: bool, now: float) -> float:
        self._may_be_done |= may_be_done and not self._is_read
        self._troubles[self.node] = str(error)
        pause = self._tries.failed(now, error)
        # The next call begins where this one would have gone on.
        self._nodes.preferred = self._tries.node
        if pause is None:
            raise self._end(error) from None
        return pause

    def _end(self, last: SwarmOracleError) -> SwarmOracleError:
        """The error when time is up."""
        if self._may_be_done and last.kind != "outcome-unknown":
            error = SwarmOracleError.of("outcome-unknown", f"the write may have been applied; {last}")
            error.raw, error.status = last.raw, last.status
            last = error
        elif isinstance(last, Unreachable):
            troubles = "; ".join(self._troubles.values())
            return Unreachable(f"no node responded within {self._tries.timeout:g} s: {troubles}")
        last.idempotency_key, last.api_key = self._key, self._new_key
        if last.kind == "outcome-unknown" and self._key is not None:
            last.args = (f"{last}; retry with idempotency_key={self._key!r} to get the result",)
        elif last.kind == "not-ready" and self._nodes.position is not None:
            last.args = (f"{last}; set position to None to continue without read-your-writes",)
        return last

    def result(self, body: bytes) -> Any:
        """Reads a success."""
        try:
            result = json.loads(body)
        except ValueError as error:
            raise SwarmOracleError(f"{self.node} did not return JSON: is it a node?") from error
        if "/leases" in self.path and (ttl := _seconds(result, "ttlMilliseconds")):
            self._nodes.lease_seconds = min(self._nodes.lease_seconds or ttl, ttl)
        if isinstance(result, dict) and self.method != "GET":
            if isinstance(position := result.get("position"), str):
                self._nodes.saw(position)
            if self._secret is not None and self._body is not None:
                result.setdefault(self._secret, self._body[self._secret])
        return result


def passes(error: SwarmOracleError) -> bool:
    """Whether another node, or the same one later, may do better."""
    if error.status in (502, 504):
        return True
    if error.status == 503:
        return error.kind != "no-finality"
    return error.kind in ("storage-failed", "read-only", "wrong-node") or _is_stale(error)


def _is_stale(error: Exception) -> bool:
    """Whether the position is from another swarm, as after a restore."""
    errors = (getattr(error, "raw", None) or {}).get("errors") or []
    return any((one.get("field"), one.get("rule")) == ("X-Position", "swarm") for one in errors)


def waiting_seconds(body: Mapping[str, Any] | None) -> float:
    """How long a request asks the node to wait, as for a lock."""
    return _seconds(body, "waitMilliseconds") + 1_000 * _seconds(body, "waitSeconds")


def _seconds(members: Mapping[str, Any] | None, name: str) -> float:
    try:
        return max(0.0, float((members or {})[name]) / 1_000)
    except (KeyError, TypeError, ValueError):
        return 0.0  # Absent, or something that the node refuses at once.


def _json_string(value: object) -> str:
    if isinstance(value, uuid.UUID):
        return str(value)
    if not isinstance(value, datetime.date):
        raise TypeError(f"Object of type {type(value).__name__} is not JSON serializable")
    if isinstance(value, datetime.datetime) and value.utcoffset() is None:
        value = value.astimezone()  # Python's convention: a naive datetime is local time.
    return value.isoformat()


def _text(value: Any) -> str:
    if isinstance(value, datetime.date):
        return _json_string(value)
    if isinstance(value, list | tuple):
        return ",".join(map(_text, value))
    return json.dumps(value, default=_json_string) if isinstance(value, bool | dict) else str(value)
