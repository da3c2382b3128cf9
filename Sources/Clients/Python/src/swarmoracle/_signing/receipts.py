"""The verification of receipts, which callers keep and show to others. An invalid one raises one of `FAULTS`."""

from __future__ import annotations

from typing import Any
from uuid import UUID

from nacl.signing import VerifyKey

from .key import Key
from .proofs import little_endian, proven_state, require, require_fields, row_values, unhex, verify_operation
from .wire import Fields, blake, sha, write

TABLES = {
    "answer": 3, "resolution": 4, "question_state": 33, "delegates": 48, "debate_word": 68, "panel": 136,
    "open_consultation": 137, "panel_outcome": 138, "signer": 148, "verdict": 149, "panel_comparison": 155,
}
LEVELS = ["local", "quorum", "final"]


def digest(text: Fields) -> str:
    return blake("text.v1", write("16", text["salt"]), text["text"].encode()).hex()


def proven_row(proof: Fields, key: Key, table: str, columns: list[Fields]) -> list[Any] | None:
    """Returns the columns of the row with a key as strings, or None if it is absent."""
    state = proven_state(proof, "row", key.chain, key.validators)
    values = row_values(proof["row"], proof["rowsRoot"], TABLES[table], columns)
    if state.height > key.latest_validators[0]:
        key.latest_validators = state
    return values


def verdict_row(receipt: Fields, key: Key, kind: str, subject: UUID) -> tuple[list[Any], bool]:
    """Returns a verdict, and whether its receipt shows what was asked or, for a panel, the answer."""
    require_fields(receipt, "format proof", optional="statement texts")
    row = proven_row(receipt["proof"], key, "verdict", [{"bytes": subject.hex}]) or []
    require(receipt["format"] == "swarmoracle.verdict/1" and row and row[1] == kind, "there is a verdict")
    statement = unhex(receipt["statement"], None) if "statement" in receipt else b""
    if "statement" in receipt:
        is_about = sha(statement[:1] + statement[17:], "subject")[:16] == statement[1:17] == subject.bytes
        require(is_about, "the verdict is about its statement")
    names = _text_digests(receipt.get("texts", []))
    is_known = all(name == row[3] or bytes.fromhex(name) in statement for name in names)
    require(is_known and (kind == "consultation" or not names), "each text is the prompt or the answer")
    return row, bool(statement) if kind == "question" else not row[3] or row[3] in names


def verify_record_receipt(receipt: Fields, key: Key, subject: UUID) -> None:
    """Verifies the receipt of a consultation's whole record."""
    require_fields(receipt, "format proof texts")
    row = proven_row(receipt["proof"], key, "panel_outcome", [{"bytes": subject.hex}]) or []
    require(receipt["format"] == "swarmoracle.consultation/1" and row, "the consultation has ended")
    record = bytes.fromhex(row[1])
    require(all(bytes.fromhex(name) in record for name in _text_digests(receipt["texts"])), "the texts are in it")


def verify_operation_receipt(receipt: Fields, key: Key, operation: str) -> None:
    """Verifies a node's statement of an operation's result, and its proof if it has one."""
    require_fields(receipt, "format chain operation height block code level node signature", optional="proof")
    lane, number, index = operation.lower().split("-")
    name = f"{lane}-{int(number)}-{int(index)}"
    claims = [receipt[field] for field in ("format", "chain", "operation")]
    require(claims == ["swarmoracle.receipt/1", key.chain.hex(), name], "the receipt is of this operation")
    place = unhex(lane) + little_endian(int(number)) + little_endian(int(index), 2)
    result = little_endian(receipt["height"]) + unhex(receipt["block"]) + little_endian(receipt["code"], 4)
    node = unhex(receipt["node"])
    message = blake("receipt.v1", key.chain, place, result, bytes([LEVELS.index(receipt["level"]) + 1]), node)
    VerifyKey(node).verify(b"swarmoracle.receipt.v1\0" + message, unhex(receipt["signature"], 64))
    if (proof := receipt.get("proof")) is not None:
        require(proven_state(proof, "operation", key.chain, key.validators).height >= receipt["height"], "it is final")
        verify_operation(proof["operation"], proof["lanesRoot"], name)


def _text_digests(texts: list[Fields]) -> list[str]:
    require(isinstance(texts, list), "the texts are a list")
    for text in texts:
        require_fields(text, "salt text")
        require(str(UUID(text["salt"])) == text["salt"], "a salt is canonical")
    return [digest(text) for text in texts]
