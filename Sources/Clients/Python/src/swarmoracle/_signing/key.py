"""Key files, and the state that all clients of a key in a process share."""

from __future__ import annotations

import io
import json
import os
import re
import threading
import time
from collections import OrderedDict
from collections.abc import Sequence
from pathlib import Path
from typing import Any, TypeVar, cast

from nacl.signing import SigningKey

from .._errors import SwarmOracleError
from .._process import ProcessLocal
from .proofs import FAULTS, require
from .wire import Fields, blake, read, sha, write

T = TypeVar("T")
ENTRIES_MAX = 65_536
CLOCK_STEP_MILLISECONDS = 60_000
_keys: dict[tuple[bytes, str | None], Key] = {}


def load(source: str | os.PathLike[str]) -> tuple[Key, str]:
    """Returns the key and the token of a key file, given its path or its text."""
    text = os.fspath(source).lstrip("\ufeff \t\r\n")
    try:
        document = json.loads(text if text.startswith("{") else Path(text).expanduser().read_bytes())
        key = Key(document)
        return _keys.setdefault((key.chain, document.get("seed")), key), document["token"]
    except OSError as error:
        # A quoted or encoded key is mistaken for a path, which the error would show.
        if not re.search("[0-9A-Za-z]{64}", text):
            raise
        raise OSError(error.errno, "cannot read the key file: pass its path or its JSON text") from None
    except FAULTS:
        raise ValueError("the key file is damaged, or not for a signed swarm") from None


def agent_id(key: SigningKey) -> str:
    return sha(bytes(key.verify_key), "id")[:16].hex()


class Key:
    """A pinned swarm, and the signing key unless it is a reader's."""

    def __init__(self, document: Fields) -> None:
        self.document = document
        genesis = bytes.fromhex(document["genesis"])
        stream = io.BytesIO(genesis[32:])
        self.swarm, self.nonce, _, self.validators = (read(kind, stream) for kind in ("text", "16", "2", "*32"))
        self.chain = blake("chain.v1", genesis[:32], blake("swarm.v2", genesis)[:16])
        claims = [document[name] for name in ("format", "swarm", "chain")]
        require(claims == ["swarmoracle.key/1", self.swarm, self.chain.hex()], "the file is intact")
        require(self.nonce.startswith("ed255190"), "the swarm is signed")
        self._signer = None if document.get("seed") is None else SigningKey(write("32", document["seed"]))
        self._memory: OrderedDict[str, Any] = OrderedDict()
        self._milliseconds = self._clock = 0
        self.latest_validators: tuple[int, Sequence[str]] = 0, self.validators
        """The height of the latest state that a proof has shown, and its validators."""
        self._lock = ProcessLocal(threading.RLock)

    @property
    def signer(self) -> SigningKey:
        if self._signer is None:
            raise SwarmOracleError.of("signature-required", "the key file has no seed, so it can only read")
        return self._signer

    @property
    def id(self) -> str:
        return agent_id(self.signer)

    def secret(self, purpose: str) -> bytes:
        """Derives a secret, so that a retry signs the same bytes."""
        return sha(bytes(self.signer) + purpose.encode(), "secret")

    def remember(self, name: str, value: T) -> T:
        """Returns the first value that was given for a name."""
        with self._lock.get():
            if len(self._memory) > ENTRIES_MAX:
                self._memory.popitem(last=False)
            return cast(T, self._memory.setdefault(name, value))

    def forget(self, name: str, value: object) -> None:
        """Frees a name that still has a value."""
        with self._lock.get():
            if self._memory.get(name) == value:
                del self._memory[name]

    def time_of(self, request: str) -> int:
        """Returns Unix milliseconds that are the same for each retry, and otherwise rise unless the clock is reset."""
        with self._lock.get():
            now = time.time_ns() // 1_000_000
            if now < self._clock - CLOCK_STEP_MILLISECONDS:
                self._milliseconds = 0
            self._milliseconds, self._clock = max(self._milliseconds + 1, now), now
            return self.remember(f"time {request}", self._milliseconds)
