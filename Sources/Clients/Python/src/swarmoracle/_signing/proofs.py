"""The verification of row proofs (docs/protocol/proofs.md). An invalid one raises one of `FAULTS`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from nacl.exceptions import CryptoError
from nacl.signing import VerifyKey

from .wire import Fields, blake, write

FAULTS = (ValueError, LookupError, TypeError, AttributeError, OverflowError, RecursionError, CryptoError)


def require(condition: object, claim: str) -> None:
    if not condition:
        raise ValueError(f"cannot verify that {claim}")


def proven_row(
    proof: Fields, chain: bytes, validators: Sequence[str], table: int, key: list[Fields]
) -> list[Any] | None:
    """Returns the columns of the row with a key as strings, or None if it is absent."""
    require(proof["chain"] == chain.hex(), "this is the pinned chain; after a restore, run signing-key update")
    row, prefix = proof["row"], table.to_bytes(2, "little")
    place = blake("trie.key.v1", prefix, *map(_column, key))
    if row["values"] is not None:
        node = blake("trie.leaf.v1", place, blake("row.v1", prefix, *map(_column, row["values"])))
    elif row["ending"]["kind"] == "other":
        other = write("32", row["ending"]["key"])
        require(other != place, "the row is absent")
        node = blake("trie.leaf.v1", other, write("32", row["ending"]["value"]))
    else:
        node = bytes(32)
    for depth, sibling in reversed(list(enumerate(reversed(row["siblings"])))):
        pair = [node, write("32", sibling)]
        node = blake("trie.node.v1", *(reversed(pair) if place[depth // 8] << depth % 8 & 128 else pair))
    header = _certified_header(proof, chain, validators)
    root = blake("exec.v1", header[148:156], node, write("32", proof["lanesRoot"]))
    require(root == header[156:188], "the row is final")
    return None if row["values"] is None else [column and [*column.values()][0] for column in row["values"]]


def _column(column: Fields | None) -> bytes:
    if column is None:
        return b"\0"
    [(kind, text)] = column.items()
    if kind == "integer":
        require(str(int(text)) == text, "a number is canonical")
        return b"\1" + int(text).to_bytes(8, "little", signed=True)
    require(kind == "text" or bytes.fromhex(text).hex() == text, "a column is canonical")
    return {"text": b"\2", "bytes": b"\3"}[kind] + write(kind, text)


def _certified_header(proof: Fields, chain: bytes, validators: Sequence[str]) -> bytes:
    def check(certificate: Fields, kind: str, epoch: int, view: int, target: bytes) -> None:
        message = f"cons/{kind}/1".encode().ljust(16, b"\0") + chain + (epoch << 64 | view).to_bytes(16, "big") + target
        signed = dict(zip((validators[i] for i in certificate["signers"]), certificate["signatures"], strict=True))
        require(len(signed) >= len(validators) - (len(validators) - 1) // 3, "a quorum has signed")
        for node, signature in signed.items():
            VerifyKey(write("32", node)).verify(message, bytes.fromhex(signature))

    reached, boundary = 1, b""
    for handover in proof["handovers"]:
        epoch, boundary = max(reached, handover["certificate"]["epoch"]), write("32", handover["boundary"])
        target = blake("handover.v1", boundary, blake("validators.v1", write("*32", handover["validators"])))
        check(handover["certificate"], "handover", epoch, 0, target)
        validators, reached = handover["validators"], epoch + 1
    headers = [write("220", header) for header in proof["headers"]]
    hashes = [blake("block.v1", header) for header in headers]
    require([header[66:98] for header in headers[1:]] == hashes[:-1], "the headers form a chain")
    epoch, view = (int.from_bytes(headers[-1][start : start + 8], "little") for start in (34, 50))
    if proof["certificate"] is None:
        require(boundary == hashes[-1], "the last header ends its epoch")
    else:
        members = blake("validators.v1", write("*32", validators))
        require(epoch >= reached and headers[-1][188:] == members, "these are the epoch's validators")
        check(proof["certificate"], "finalize", epoch, view, hashes[-1])
    return headers[0]
