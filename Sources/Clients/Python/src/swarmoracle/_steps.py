"""Procedures of several requests. They are generators, so that both clients can drive them."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Generator, Mapping
from typing import Any, NamedTuple, TypeVar, cast

from ._errors import SwarmOracleError

T = TypeVar("T")


class Request(NamedTuple):
    method: str
    path: str
    query: Mapping[str, Any] | None = None
    body: dict[str, Any] | None = None
    key: str | None = None
    pause: float = 0.0
    """The seconds to wait before it is sent."""


Steps = Generator[Request, Any, T]
"""Yields requests, and receives the response or the error of each."""


def drive(steps: Steps[T], send: Callable[[Request], object]) -> T:
    try:
        request = next(steps)
        while True:
            try:
                reply = send(request)
            except SwarmOracleError as error:
                request = steps.throw(error)
            else:
                request = steps.send(reply)
    except StopIteration as end:
        return cast(T, end.value)


async def drive_async(steps: Steps[T], send: Callable[[Request], Awaitable[object]]) -> T:
    try:
        request = next(steps)
        while True:
            try:
                reply = await send(request)
            except SwarmOracleError as error:
                request = steps.throw(error)
            else:
                request = steps.send(reply)
    except StopIteration as end:
        return cast(T, end.value)
