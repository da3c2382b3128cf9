"""The offline verification of decisions' receipts, on the vectors that all three verifiers share."""

import asyncio
import copy
import json
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from swarmoracle import AsyncDecisionReceipt, DecisionReceipt, InvalidReceipt

FILES = sorted((Path(__file__).resolve().parents[2] / "Vectors/receipts").glob("*.json"))
VECTORS = {file.stem: json.loads(file.read_bytes()) for file in FILES}
CORRECTED = VECTORS["corrected"]


def with_rows(receipt, rows):
    return receipt | {"proof": receipt["proof"] | {"rows": rows}}


def altered(value):
    """Yields copies of a document with one value changed, or with one field more."""
    if not isinstance(value, dict | list):
        yield value[:-1] + "01"[value[-1:] == "0"] if isinstance(value, str) else (value or 0) + 1
        return
    if isinstance(value, dict):
        yield value | {"approved": True}
    for name in value if isinstance(value, dict) else range(len(value)):
        for changed in altered(value[name]):
            document = copy.copy(value)
            document[name] = changed
            yield document


class Verification(unittest.TestCase):
    maxDiff = None

    def refuses(self, receipt, genesis):
        with self.assertRaises(InvalidReceipt):
            DecisionReceipt(receipt).verify(genesis)

    def test_each_vector_has_its_statement(self):
        for name, vector in VECTORS.items():
            proven = DecisionReceipt(vector["receipt"]).verify(vector["genesis"])
            self.assertEqual(proven.raw, vector["statement"], name)

    def test_a_statement_is_typed_and_has_no_truth_value(self):
        proven = DecisionReceipt(CORRECTED["receipt"]).verify(CORRECTED["genesis"])
        self.assertIs(proven.value, True)
        self.assertEqual(proven.ground_truth.corrections[0].resolver.name, "writer")
        self.assertRaises(TypeError, bool, proven)

    def test_no_row_can_be_dropped_repeated_moved_or_denied(self):
        for vector in VECTORS.values():
            rows = vector["receipt"]["proof"]["rows"]
            for index, row in enumerate(rows):
                before, after = rows[:index], rows[index + 1 :]
                changes = [before, before + after, [*before, row, row, *after], [*before, *after[:1], row, *after[1:]]]
                changes.append([*before, row | {"values": None, "ending": {"kind": "empty"}}, *after])
                for changed in (changed for changed in changes if changed != rows):
                    self.refuses(with_rows(vector["receipt"], changed), vector["genesis"])

    def test_a_proven_row_of_another_question_is_refused(self):
        vector, other = VECTORS["undecided"], VECTORS["undecided-neighbor"]["receipt"]["proof"]
        rows = vector["receipt"]["proof"]["rows"]
        self.assertEqual(vector["receipt"]["proof"]["rowsRoot"], other["rowsRoot"])
        for index, row in enumerate(other["rows"]):
            if row not in rows:
                self.refuses(with_rows(vector["receipt"], [*rows[:index], row, *rows[index + 1 :]]), vector["genesis"])
        self.refuses(with_rows(vector["receipt"], other["rows"]), vector["genesis"])

    def test_every_changed_value_is_noticed(self):
        for changed in altered(CORRECTED["receipt"]):
            self.refuses(changed, CORRECTED["genesis"])

    def test_another_genesis_is_named_as_the_cause(self):
        with self.assertRaisesRegex(InvalidReceipt, "this genesis's chain"):
            DecisionReceipt(CORRECTED["receipt"]).verify(VECTORS["signed"]["genesis"])
        with self.assertRaisesRegex(ValueError, "not a valid genesis.json"):
            DecisionReceipt(CORRECTED["receipt"]).verify(CORRECTED["receipt"])


class Files(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.path = self.home / "receipt.json"

    def test_a_lazy_receipt_is_fetched_once_and_again_after_a_failure(self):
        fetch = mock.Mock(side_effect=[OSError("down"), CORRECTED["receipt"]])
        receipt = DecisionReceipt.lazy(fetch)
        fetch.assert_not_called()
        self.assertRaises(OSError, receipt.save, self.path)
        receipt.save(self.path)
        self.assertEqual(DecisionReceipt.load(self.path).document, receipt.document)
        self.assertEqual(fetch.call_count, 2)

    def test_an_async_receipt_is_fetched_once(self):
        fetch = mock.AsyncMock(return_value=CORRECTED["receipt"])
        receipt = AsyncDecisionReceipt(fetch)
        asyncio.run(receipt.save(self.path))
        self.assertIs(asyncio.run(receipt.verify(CORRECTED["genesis"])).value, True)
        fetch.assert_awaited_once()

    def test_a_failed_save_leaves_the_old_file_and_no_other(self):
        self.path.write_text("old")
        with mock.patch("os.fsync", side_effect=OSError(28, "No space left on device")):
            self.assertRaisesRegex(OSError, "receipt.json", DecisionReceipt(CORRECTED["receipt"]).save, self.path)
        self.assertEqual([file.read_text() for file in self.home.iterdir()], ["old"])

    def test_files_may_be_indented_and_have_a_byte_order_mark(self):
        genesis = self.home / "genesis.json"
        for encoding in "utf-8-sig", "utf-16":
            for path, name in (self.path, "receipt"), (genesis, "genesis"):
                path.write_text(json.dumps(CORRECTED[name], indent=2), encoding, newline="\r\n")
            self.assertIs(DecisionReceipt.load(self.path).verify(genesis).value, True)

    def test_another_file_is_not_a_receipt(self):
        for text in "", "[]", "{", "[" * 100_000:
            self.path.write_text(text)
            self.assertRaisesRegex(InvalidReceipt, "is not a receipt", DecisionReceipt.load, self.path)
