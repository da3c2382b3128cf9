"""State that must not be shared with a forked child: sockets, and locks that a thread may hold."""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import Generic, TypeVar

T = TypeVar("T")


class ProcessLocal(Generic[T]):
    """A value that each process makes for itself.

    It compares process ids instead of using `os.register_at_fork`, because servers that fork from C,
    such as uWSGI, do not run those hooks."""

    def __init__(self, make: Callable[[], T]) -> None:
        self._make = make
        self._values = {os.getpid(): make()}
        # Kept alive: finalizing a connection can unregister it from the parent's event loop.
        self._inherited: list[T] = []

    def get(self) -> T:
        """The value of the calling process."""
        process = os.getpid()
        if process not in self._values:
            # Atomic without a lock, which could have been inherited in the locked state.
            self._values.setdefault(process, self._make())
            # An ancestor's id may be given to a descendant once the ancestor has exited.
            for other in list(self._values):
                if other != process and (value := self._values.pop(other, None)) is not None:
                    self._inherited.append(value)
        return self._values[process]
