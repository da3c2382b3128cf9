"""The errors that nodes have given for one request. None has a proof, so no single node decides."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from nacl.signing import VerifyKey

from .._errors import SwarmOracleError
from .key import Key
from .proofs import FAULTS, unhex
from .wire import sha


class Testimony:
    def __init__(self, key: Key, given_count: int) -> None:
        self._key = key
        # A node can name any number of further addresses, and claim another ID at each.
        self._given_count = given_count
        self._errors: dict[int, SwarmOracleError] = {}

    @property
    def faults_tolerated(self) -> int:
        return (len(self._validators) - 1) // 3

    @property
    def _validators(self) -> Sequence[str]:
        return self._key.latest_validators[1]

    def add(self, address: int, error: SwarmOracleError) -> bool:
        """Returns whether more than f validators have given this error."""
        self._errors.setdefault(address, error)
        witnesses = {
            str(other.raw.get("node"))
            for index, other in self._errors.items()
            if other.raw and _kind(other) == _kind(error) and index < self._given_count
        }
        return len(witnesses.intersection(self._validators)) > self.faults_tolerated

    def most_frequent(self) -> SwarmOracleError | None:
        """Returns the error to report when too few agree. One with a problem document says more."""
        counts = Counter(map(_kind, self._errors.values()))
        return max(self._errors.values(), key=lambda one: (one.raw is not None, counts[_kind(one)]), default=None)

    def proves_malformed(self, envelope: bytes) -> bool:
        """Whether more than f validators have signed that a statement can never count."""
        message = b"swarmoracle.receipt.v1\0" + sha(self._key.chain + envelope, "malformed")
        return len(set(self._signers(message)).intersection(self._validators)) > self.faults_tolerated

    def _signers(self, message: bytes) -> Iterator[str]:
        for error in self._errors.values():
            problem = error.raw or {}
            try:
                VerifyKey(unhex(problem["node"])).verify(message, unhex(problem["signature"], 64))
            except FAULTS:
                continue
            yield problem["node"]

    @property
    def lacks_signatures(self) -> bool:
        """Whether some but too few nodes have said that a statement is malformed, so that more are worth asking."""
        signatures = sum("signature" in (error.raw or {}) for error in self._errors.values())
        return 0 < signatures <= self.faults_tolerated


def _kind(error: SwarmOracleError) -> tuple[int | None, str]:
    return error.status, str((error.raw or {}).get("type"))
