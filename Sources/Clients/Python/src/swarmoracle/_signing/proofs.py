"""The verification of proofs (docs/protocol/proofs.md). An invalid one raises one of `FAULTS`.

It is as strict as `verify-proof`, which must accept every receipt that the client hands out."""

from __future__ import annotations

import io
from collections.abc import Sequence
from typing import Any, NamedTuple

from nacl.exceptions import CryptoError
from nacl.signing import VerifyKey

from .wire import Fields, blake, read, write

FAULTS = (ValueError, LookupError, TypeError, AttributeError, OverflowError, RecursionError, CryptoError)
FORMATS = ["swarmoracle.proof/1", "swarmoracle.proof/2"]


class ProvenState(NamedTuple):
    height: int
    validators: Sequence[str]


def require(condition: object, claim: str) -> None:
    if not condition:
        raise ValueError(f"cannot verify that {claim}")


def require_fields(value: Fields, names: str, optional: str = "") -> None:
    """A reader would mistake other fields for verified ones."""
    require(set(names.split()) == value.keys() - optional.split(), f"the fields are {names}")


def unhex(text: str, size: int | None = 32) -> bytes:
    data = bytes.fromhex(text)
    require(data.hex() == text and size in (None, len(data)), "bytes are canonical")
    return data


def little_endian(number: int, size: int = 8) -> bytes:
    require(type(number) is int, "a number is an integer")
    return number.to_bytes(size, "little")


def proven_state(proof: Fields, subject: str, chain: bytes, validators: Sequence[str]) -> ProvenState:
    """Verifies the roots of a proof, whose `subject` is `row`, `rows` or `operation`."""
    require(proof["chain"] == chain.hex(), "this is the pinned chain; after a restore, run signing-key update")
    require_fields(proof, f"format chain height rowsRoot lanesRoot handovers headers certificate {subject}")
    header, validators = _certified_header(proof, chain, validators)
    height = little_endian(proof["height"])
    root = blake("exec.v1", height, unhex(proof["rowsRoot"]), unhex(proof["lanesRoot"]))
    require(proof["height"] > 0 and header[148:188] == height + root, "the state is final")
    return ProvenState(proof["height"], validators)


def row_values(row: Fields, root: str, table: int, key: list[Fields]) -> list[Any] | None:
    """Returns the columns of the row with a key as strings, or None if it is absent."""
    require_fields(row, "table key values siblings ending")
    prefix, ending = little_endian(row["table"], 2), row["ending"]
    require((row["table"], row["key"]) == (table, key), "this is the row that was asked for")
    require_fields(ending, "kind key value" if ending["kind"] == "other" else "kind")
    place = blake("trie.key.v1", prefix, *map(_column, key))
    if row["values"] is not None:
        require(ending["kind"] == "leaf", "the path ends at the row")
        node = blake("trie.leaf.v1", place, blake("row.v1", prefix, *map(_column, row["values"])))
    elif ending["kind"] == "other":
        require(unhex(ending["key"]) != place, "the row is absent")
        node = blake("trie.leaf.v1", unhex(ending["key"]), unhex(ending["value"]))
    else:
        require(ending["kind"] == "empty", "the row is absent")
        node = bytes(32)
    for depth, sibling in reversed(list(enumerate(reversed(_list(row["siblings"]))))):
        pair = [node, unhex(sibling)]
        node = blake("trie.node.v1", *(reversed(pair) if place[depth // 8] << depth % 8 & 128 else pair))
    require(node == unhex(root), "the row is final")
    return None if row["values"] is None else [column and [*column.values()][0] for column in row["values"]]


def verify_operation(path: Fields, root: str, name: str) -> None:
    """Verifies that an operation is under the root of all lanes."""
    require_fields(path, "id bytes index operationPath header signature laneCount lastSequence lanePath lanesPath")
    header = unhex(path["header"], None)
    stream = io.BytesIO(header[65:])
    number, _ = read("var", stream), read("var", stream)
    lane, bundle = blake("lane.v1", header[1:65]), blake("bundle.v1", header)
    require(name == path["id"] == f"{lane.hex()}-{number}-{path['index']}", "this is the operation")
    VerifyKey(header[1:33]).verify(b"swarmoracle.bundle.v1\0" + bundle, unhex(path["signature"], 64))
    leaf, count = blake("op.leaf.v1", unhex(path["bytes"], None)), int.from_bytes(stream.read(2), "little")
    bundle_root = _tree_root("op.node.v1", leaf, path["index"], count, path["operationPath"])
    require(bundle_root == header[-68:-36], "the operation is in its bundle")
    size = little_endian(path["laneCount"])
    tree = _tree_root("mmr.node.v1", bundle, number - 1, path["laneCount"], path["lanePath"])
    node = blake("head.leaf.v1", lane, size, little_endian(path["lastSequence"]), blake("mmr.root.v1", size, tree))
    for step in _list(path["lanesPath"]):
        [(side, sibling)] = step.items()
        node = blake("head.node.v1", *{"left": (unhex(sibling), node), "right": (node, unhex(sibling))}[side])
    require(node == unhex(root), "the operation is final")


def _list(value: object) -> list[Any]:
    if not isinstance(value, list):
        raise TypeError("a list was expected")
    return value


def _tree_root(tag: str, node: bytes, index: int, count: int, siblings: list[str]) -> bytes:
    """RFC 9162, section 2.1.3.2."""
    require(type(index) is int and 0 <= index < count, "the tree has that leaf")
    last = count - 1
    for sibling in map(unhex, _list(siblings)):
        require(last > 0, "the path fits the tree")
        is_right = index % 2 == 1 or index == last
        node = blake(tag, sibling, node) if is_right else blake(tag, node, sibling)
        while is_right and index and index % 2 == 0:
            index, last = index // 2, last // 2
        index, last = index // 2, last // 2
    require(last == 0, "the path reaches the root")
    return node


def _column(column: Fields | None) -> bytes:
    if column is None:
        return b"\0"
    [(kind, text)] = column.items()
    if kind == "integer":
        require(str(int(text)) == text, "a number is canonical")
        return b"\1" + int(text).to_bytes(8, "little", signed=True)
    require(kind == "text" or bytes.fromhex(text).hex() == text, "a column is canonical")
    return {"text": b"\2", "bytes": b"\3"}[kind] + write(kind, text)


def _certified_header(proof: Fields, chain: bytes, validators: Sequence[str]) -> tuple[bytes, Sequence[str]]:
    def check(certificate: Fields, kind: str, epoch: int, view: int, target: bytes) -> None:
        require_fields(certificate, "kind epoch view hash signers signatures")
        numbers = b"".join(little_endian(certificate[name])[::-1] for name in ("epoch", "view"))
        claims = [certificate[name] for name in ("kind", "epoch", "view", "hash")]
        require(claims == [kind, epoch, view, target.hex()], "the certificate is of this block")
        signers = [int.from_bytes(little_endian(signer), "little") for signer in certificate["signers"]]
        quorum = len(validators) - (len(validators) - 1) // 3
        require(len(signers) == quorum and signers == sorted(set(signers)), "a quorum has signed")
        message = f"cons/{kind}/1".encode().ljust(16, b"\0") + chain + numbers + target
        for signer, signature in zip(signers, _list(certificate["signatures"]), strict=True):
            VerifyKey(unhex(validators[signer])).verify(message, unhex(signature, 64))

    may_skip_epochs = FORMATS.index(proof["format"]) > 0
    reached, boundary = 1, b""
    for handover in _list(proof["handovers"]):
        require_fields(handover, "boundary validators certificate")
        epoch = max(reached, handover["certificate"]["epoch"]) if may_skip_epochs else reached
        boundary, successors = unhex(handover["boundary"]), [unhex(key).hex() for key in handover["validators"]]
        target = blake("handover.v1", boundary, blake("validators.v1", write("*32", successors)))
        check(handover["certificate"], "handover", epoch, 0, target)
        validators, reached = successors, epoch + 1
    headers = [unhex(header, 220) for header in _list(proof["headers"])]
    hashes = [blake("block.v1", header) for header in headers]
    require([header[66:98] for header in headers[1:]] == hashes[:-1], "the headers form a chain")
    epoch, view = (int.from_bytes(headers[-1][start : start + 8], "little") for start in (34, 50))
    if proof["certificate"] is None:
        require(boundary == hashes[-1], "the last header ends its epoch")
    else:
        members = blake("validators.v1", write("*32", validators))
        is_reached = epoch == reached or (may_skip_epochs and epoch > reached)
        require(is_reached and headers[-1][188:] == members, "these are the epoch's validators")
        check(proof["certificate"], "finalize", epoch, view, hashes[-1])
    return headers[0], validators
