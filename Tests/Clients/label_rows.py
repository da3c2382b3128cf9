"""`label` of the Python SDK, on real nodes.

Tests/Clients/suite.sh EXECUTABLE label_rows [CLASS...]
"""

import asyncio
import json
import unittest
from collections import Counter
from unittest import mock

import numpy
import pandas
import swarmoracle
from local_cluster import PROGRAM
from swarmoracle import SwarmOracleError

QUESTION = "Is this number even? {number}"
CHOICES = ["even", "odd"]
NAMES = ["ada", "bob", "cy"]
COLUMNS = ["answer", "leading", "agreement", "disputed", "reviewed", *NAMES, "question_id"]


def numbers(count):
    return [{"number": number} for number in range(count)]


def number_in(question):
    return int(question.text.split()[-1])


def parity(question):
    return CHOICES[number_in(question) % 2]


def column(rows, title):
    return [row[title] for row in rows]


class Case(unittest.TestCase):
    maxDiff = None
    nodes = 1
    swarm = "main"

    def setUp(self):
        self.cluster = self.enterContext(swarmoracle.local(self.nodes, executable=PROGRAM))
        if self.swarm != "main":
            self.cluster.run("swarm", "create", self.swarm, "--signed")
        self.asker = self.cluster.agent("asker", capabilities=["ask", "resolve"], swarm=self.swarm)
        self.agents = {name: self.cluster.agent(name, swarm=self.swarm) for name in NAMES}

    def serve(self, **functions):
        """Starts a worker for each agent, by default with `parity`."""
        return [
            agent.serve(
                functions.get(name, parity), concurrency=4, background=True, journal=self.cluster.directory / name
            )
            for name, agent in self.agents.items()
        ]

    def label(self, rows, question=QUESTION, **options):
        return self.asker.label(rows, question, **{"respondents": NAMES, "choices": CHOICES} | options)

    def asked(self):
        return list(self.asker.questions.list())


class Rows(Case):
    def test_rows_get_the_answer_and_each_agents_value(self):
        workers = self.serve(cy=lambda question: ["even", "even", None][number_in(question)])
        rows = numbers(3)
        labelled = self.label(rows, respondents=[workers[0], self.agents["bob"].agents.me(), "cy"])
        self.assertEqual(rows, numbers(3))
        self.assertEqual(list(labelled[0]), ["number", *COLUMNS])
        self.assertEqual(
            [list(row.values())[:-1] for row in labelled],
            [
                [0, "even", "even", 1.0, False, False, "even", "even", "even"],
                [1, None, "odd", 0.67, True, False, "odd", "odd", "even"],
                [2, "even", "even", 0.67, True, False, "even", "even", None],
            ],
        )
        self.assertEqual(self.asker.questions.get(labelled[1]["question_id"]).text, "Is this number even? 1")

    def test_cells_are_never_expanded_and_titles_never_replaced(self):
        self.serve(**dict.fromkeys(NAMES, lambda _: "odd"))
        rows = [{"A b": "{c} \\1", "c.real": numpy.float32(0.9), "d": float("nan")}, {"ab": 1, "c.real": None, "d": []}]
        rows[1]["Answer"] = "mine"
        labelled = self.label(rows, "{{Cells}}: {ab}, {c.real}, {d}.")
        texts = [self.asker.questions.get(row["question_id"]).text for row in labelled]
        self.assertEqual(texts, ["{Cells}: {c} \\1, 0.9, .", "{Cells}: 1, , []."])
        self.assertEqual((column(labelled, "swarm_answer"), labelled[1]["Answer"]), (["odd", "odd"], "mine"))

    def test_a_bad_row_is_named_and_left_unlabelled(self):
        self.serve()
        cells = [" ", "1" * 32_000, "\ud800", "\f7"]
        rows = [{"other": 1}, "text", {"number": 1, None: ["surplus"]}, *({"number": cell} for cell in cells)]
        with self.assertLogs("swarmoracle.label") as logs:
            labelled = self.label(rows)
        self.assertEqual(column(labelled, "answer"), [None] * 6 + ["odd"])
        self.assertEqual(labelled[0], {"other": 1} | dict.fromkeys(COLUMNS))
        reasons = ["no column 'number'", "not a mapping", "more fields", "is empty", "32000", "Unicode"]
        for index, (line, reason) in enumerate(zip(sorted(logs.output), reasons, strict=True)):
            self.assertRegex(line, f"row {index} is skipped: .*{reason}")

    def test_long_rows_are_split_into_batches(self):
        self.serve()
        labelled = self.label(numbers(12), lambda row: "😀" * 31_990 + f" {row['number']}")
        self.assertEqual(column(labelled, "answer"), CHOICES * 6)

    def test_a_generator_is_read_no_faster_than_it_is_labelled(self):
        self.serve()
        done, ahead = [0], []

        def rows():
            row = {}
            for row["number"] in range(12):
                ahead.append(sum(not question.settled for question in self.asked()))
                yield row

        labelled = self.label(rows(), concurrency=3, progress=done.append)
        self.assertEqual((column(labelled, "number"), column(labelled, "answer")), (list(range(12)), CHOICES * 6))
        self.assertLess(max(ahead), 3)
        self.assertEqual((done, done[-1]), (sorted(set(done)), 12))

    def test_a_rate_limit_delays_rows_and_loses_none(self):
        self.serve()
        # A new agent then gets nine writes a minute.
        self.cluster.run("settings", "writesPerMinute", "5")
        done = []
        labelled = self.label(numbers(12), respondents=["ada"], progress=done.append)
        self.assertEqual(column(labelled, "answer"), CHOICES * 6)
        self.assertIn(9, done)

    def test_a_data_frame_keeps_its_index_and_its_types(self):
        self.serve(ada=lambda question: number_in(question) % 2, bob=lambda _: 1, cy=lambda _: 1)
        frame = pandas.DataFrame({"number": pandas.array([3, None, 4]), "answer": [0.5] * 3}, index=["x", "x", "a"])
        original = frame.copy()
        with self.assertLogs("swarmoracle.label"):
            labelled = self.label(frame, choices=numpy.arange(2))
        pandas.testing.assert_frame_equal(frame, original)
        pandas.testing.assert_frame_equal(labelled[["number", "answer"]], original)
        self.assertEqual(labelled.leading.fillna(-1).tolist(), [1, -1, 1])
        self.assertEqual(labelled.leading.dtype, "Int64")
        self.assertEqual(labelled[labelled.disputed].ada.to_dict(), {"a": 0})
        self.assertEqual(list(self.label(frame[:0])), [*frame, "swarm_answer", *COLUMNS[1:]])

    def test_the_async_client_labels_with_a_function_and_a_type(self):
        async def label():
            async with self.cluster.async_client(self.asker.token) as asker:
                async with self.cluster.async_client(self.agents["ada"].token) as agent:
                    worker = await agent.serve(lambda question: 2 * number_in(question), background=True)
                    question = "What is twice {number}".format_map
                    return await asker.label(numbers(3), question, respondents=[worker], type="integer")

        self.assertEqual(column(asyncio.run(label()), "answer"), ["0", "2", "4"])

    def test_a_mistaken_call_asks_nothing(self):
        self.cluster.agent("cy")
        ada = self.agents["ada"].agents.me().id
        for error, words, options in [
            (ValueError, "names no column", {"question": "Is {{it}} even?"}),
            (ValueError, "no agent is named dan", {"respondents": ["dan"]}),
            (ValueError, "2 agents are named cy", {"respondents": ["cy"]}),
            (ValueError, "an agent twice", {"respondents": ["ada", ada]}),
            (ValueError, "1 to 16 agents", {"respondents": []}),
            (ValueError, "concurrency", {"concurrency": 0}),
            (ValueError, "no column 'number'", {"rows": pandas.DataFrame({"digit": [1]})}),
            (TypeError, "iterable of mappings", {"rows": "numbers.csv"}),
            (TypeError, "not strings", {"choices": "ab"}),
            (swarmoracle.Invalid, "choices", {"choices": ["even"]}),
        ]:
            with self.subTest(words), self.assertRaisesRegex(error, words):
                self.label(**{"rows": numbers(2), "respondents": ["ada"]} | options)
        with self.assertLogs("swarmoracle.label"), self.assertRaisesRegex(ValueError, "every row was skipped"):
            self.label([{"digit": 1}], respondents=["ada"])
        self.assertEqual(self.asked(), [])


class Resumption(Case):
    def test_no_row_is_asked_twice_and_reviews_are_fetched(self):
        self.serve()
        rows = numbers(8) + numbers(1)
        with self.assertRaises(KeyboardInterrupt):
            self.label(rows, concurrency=3, progress=mock.Mock(side_effect=KeyboardInterrupt))
        first = self.label(rows)
        self.assertCountEqual(column(first, "question_id"), [question.id for question in self.asked()])
        self.asker.questions.resolve(first[1]["question_id"], "even", consistency="final")
        self.assertEqual(self.label(rows), [first[0], first[1] | {"answer": "even", "reviewed": True}, *first[2:]])
        self.assertEqual(len(self.asked()), 9)
        self.assertNotEqual(self.label(rows[:1], tag="other")[0]["question_id"], first[0]["question_id"])

    def test_it_resumes_a_job_of_the_command(self):
        self.serve()
        table, token = self.cluster.directory / "rows.jsonl", self.cluster.directory / "asker.token"
        table.write_text("\n".join(map(json.dumps, numbers(3))))
        token.touch(0o600)
        token.write_text(self.asker.token)
        options = "--respondents", ",".join(NAMES), "--choice=odd", "--choice=even", "--token-file", token
        self.cluster.run("label", table, "--question", QUESTION, *options)
        written = table.with_suffix(".labelled.jsonl").read_text().splitlines()
        self.assertEqual(self.label(numbers(3), tag="rows"), [*map(json.loads, written)])

    def test_an_erased_row_is_asked_again(self):
        self.serve()
        (first,) = self.label(numbers(1))
        self.cluster.operator().questions.erase(first["question_id"])
        (second,) = self.label(numbers(1))
        self.assertEqual(second["answer"], "even")
        self.assertNotEqual(second["question_id"], first["question_id"])

    def test_a_silent_agent_is_named_and_its_rows_are_asked_again(self):
        with self.serve()[2]:
            pass
        with mock.patch("swarmoracle._label.SILENCE_SECONDS", 1), self.assertLogs("swarmoracle.label") as logs:
            (row,) = self.label(numbers(1), seconds=2)
        self.assertRegex("\n".join(logs.output), "cy is not answering.*\n.*row 0 has no answer from cy")
        self.assertEqual((row["leading"], row["disputed"], row["cy"]), ("even", True, None))
        with self.assertRaisesRegex(SwarmOracleError, "cy is not answering"):
            self.label(numbers(30), seconds=2, concurrency=10, tag="other")

        self.serve()
        (row,) = self.label(numbers(1))
        self.assertEqual((row["disputed"], row["cy"]), (False, "even"))
        attempts = [question.metadata for question in self.asker.questions.list(tag="label")]
        self.assertEqual(attempts, [{"row": attempts[0]["row"], "attempt": number} for number in (2, 1, 0)])


class Failover(Case):
    nodes = 4

    def test_every_row_is_asked_once_although_the_node_is_killed(self):
        self.serve()

        def rows():
            yield from numbers(20)
            self.cluster.kill(1)
            yield from numbers(20)

        self.assertEqual(column(self.label(rows(), concurrency=8), "answer"), CHOICES * 20)
        self.assertEqual(set(Counter(question.text for question in self.asked()).values()), {2})


class Signed(Case):
    nodes = 4
    swarm = "shared"

    def test_a_signing_key_labels_and_resumes(self):
        self.serve(cy=lambda _: "even")
        rows = [*numbers(4), {"number": "9" * 32_000}]
        with self.assertLogs("swarmoracle.label"):
            first = self.label(rows)
            self.asker.questions.resolve(first[1]["question_id"], "even")
            second = self.label(rows)
        self.assertEqual(column(first, "answer"), ["even", None, "even", None, None])
        self.assertEqual(column(first, "leading"), [*CHOICES * 2, None])
        self.assertEqual(column(first, "disputed"), [False, True, False, True, None])
        self.assertEqual(second, [first[0], first[1] | {"answer": "even", "reviewed": True}, *first[2:]])
        self.assertEqual(len(self.asked()), 4)


if __name__ == "__main__":
    unittest.main()
