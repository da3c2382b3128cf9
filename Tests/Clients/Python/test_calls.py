"""What the client does by itself when it asks and writes, waiting and awaited alike."""

import asyncio
import datetime
import threading
import unittest
from unittest import mock

import swarmoracle
from fake_node import FakeNode, problem
from swarmoracle import AsyncSwarmOracle, SwarmOracle, _retry
from swarmoracle._position import joined

POSTED = {"id": "q", "replayed": False, "operations": [], "position": "h5"}
SURE = {"id": "q", "replayed": True, "operations": [], "position": "h7"}
TROUBLE = swarmoracle.Unreachable("because")


def ask_awaited(nodes, *arguments, **options):
    async def run():
        async with AsyncSwarmOracle([node.url for node in nodes], **options) as swarm:
            return await swarm.questions.ask(*arguments)

    return asyncio.run(run())


def ask(nodes, *arguments, **options):
    with SwarmOracle([node.url for node in nodes], **options) as swarm:
        return swarm.questions.ask(*arguments)


class CallTests(unittest.TestCase):
    def setUp(self):
        # Pauses are tried with a clock of their own below.
        patch = mock.patch.object(_retry, "FIRST_PAUSE", 0.001)
        patch.start()
        self.addCleanup(patch.stop)

    def each(self):
        for asking in (ask, ask_awaited):
            with self.subTest(asking.__name__):
                yield asking

    def test_a_dead_node_is_passed_over(self):
        for asking in self.each():
            dead = FakeNode((200, {}))
            dead.stop()
            with FakeNode((201, POSTED)) as alive:
                self.assertEqual(asking([dead, alive], "Why?").id, "q")

    def test_dates_are_sent_in_iso_8601(self):
        noon = datetime.datetime(2026, 5, 8, 12, tzinfo=datetime.timezone.utc)
        with FakeNode((200, {})) as node, SwarmOracle(node.url) as swarm:
            swarm.memories.recall(query="tea", since=noon.date(), until=noon)
            body = node.requests[0]["body"]
        self.assertEqual((body["since"], body["until"]), ("2026-05-08", "2026-05-08T12:00:00+00:00"))

    def test_a_node_that_dies_while_it_answers_is_left_with_the_same_request(self):
        for asking in self.each():
            with FakeNode(b"HTTP/1.1 201 Cre") as dying, FakeNode((201, POSTED)) as alive:
                asking([dying, alive], "Why?")
                self.assertEqual(dying.requests[0]["body"], alive.requests[0]["body"])
                keys = {node.requests[0]["headers"]["Idempotency-Key"] for node in (dying, alive)}
                self.assertEqual(len(keys), 1)

    def test_who_cannot_now_is_left_for_another(self):
        for asking in self.each():
            for kind in ("overloaded", "not-ready", "no-leader"):
                busy = (*problem(kind, 503), {"Retry-After": "3600"})
                with FakeNode(busy) as one, FakeNode((201, POSTED)) as other:
                    asking([one, other], "Why?")
                    self.assertEqual([len(one.requests), len(other.requests)], [1, 1])

    def test_a_read_only_node_is_left_and_not_asked_again(self):
        for asking in self.each():
            refusal = problem("read-only", 421)
            with FakeNode(refusal) as one, FakeNode((201, POSTED)) as other:
                asking([one, other], "Why?")
                self.assertEqual([len(one.requests), len(other.requests)], [1, 1])
            with FakeNode(refusal) as one, FakeNode(refusal) as other:
                with self.assertRaises(swarmoracle.ReadOnly):
                    asking([one, other], "Why?")
                self.assertEqual([len(one.requests), len(other.requests)], [1, 1])

    def test_a_write_whose_outcome_is_unknown_is_repeated_under_its_name(self):
        for asking in self.each():
            unknown = problem("outcome-unknown", 504)
            with FakeNode(unknown, unknown, (200, SURE)) as node:
                self.assertTrue(asking([node], "Why?").replayed)
                keys = {request["headers"]["Idempotency-Key"] for request in node.requests}
                self.assertEqual((len(node.requests), len(keys)), (3, 1))

    def test_when_time_is_up_the_error_names_the_write(self):
        for asking in self.each():
            with FakeNode(problem("outcome-unknown", 504)) as node:
                with self.assertRaises(swarmoracle.OutcomeUnknown) as caught:
                    asking([node], "Why?", timeout=1.01)
                key = node.requests[0]["headers"]["Idempotency-Key"]
                self.assertEqual(caught.exception.idempotency_key, key)
                self.assertIn(f"retry with idempotency_key={key!r}", str(caught.exception))

    def test_other_refusals_are_errors_by_their_type(self):
        cases = {
            swarmoracle.AlreadyAnswered: problem("already-answered", 409),
            swarmoracle.Invalid: problem("invalid", 422),
            swarmoracle.NoFinality: problem("no-finality", 503),
            swarmoracle.TooManyWrites: problem("too-many-writes", 429),
            swarmoracle.SwarmOracleError: problem("made-up-later", 409),
        }
        for asking in self.each():
            for error, answer in cases.items():
                with FakeNode((*answer, {"Retry-After": "9"})) as node:
                    with self.assertRaises(swarmoracle.SwarmOracleError) as caught:
                        asking([node], "Why?")
                    self.assertIs(type(caught.exception), error)
                    self.assertEqual(caught.exception.problem.detail, "because")
                    self.assertEqual(caught.exception.retry_after, 9)
                    self.assertEqual(len(node.requests), 1)

    def test_retry_after_of_zero_backs_off_and_a_date_is_honoured(self):
        for asking in self.each():
            for field, most in (("0", 10), ("Fri, 01 Jan 2100 00:00:00 GMT", 1)):
                with FakeNode(lambda _, field=field: (*problem("overloaded", 503), {"Retry-After": field})) as node:
                    with self.assertRaises(swarmoracle.SwarmOracleError):
                        asking([node], "Why?", timeout=1.5)
                    self.assertIn(len(node.requests), range(1, most + 1))

    def test_nobody_answers(self):
        for asking in self.each():
            dead = FakeNode((200, {}))
            dead.stop()
            with self.assertRaises(swarmoracle.Unreachable) as caught:
                asking([dead], "Why?", timeout=1.01)
            self.assertIn(dead.url, str(caught.exception))

    def test_what_has_no_name_is_not_repeated_once_it_was_sent(self):
        with FakeNode(b"") as one, FakeNode((201, {})) as other:
            with SwarmOracle([one.url, other.url], token="operator") as swarm:
                with self.assertRaises(swarmoracle.OutcomeUnknown):
                    swarm.members.invite()
            self.assertEqual(len(other.requests), 0)

    def test_each_request_carries_what_was_written_before(self):
        with FakeNode((201, POSTED), (201, SURE), (200, {"id": "q"})) as node:
            with SwarmOracle(node.url, token="so_secret") as swarm:
                swarm.questions.ask("Why?")
                swarm.questions.ask("How?")
                self.assertEqual(swarm.questions.get("q").id, "q")
                swarm.node.health()
            positions = [request["headers"].get("X-Position") for request in node.requests]
            self.assertEqual(positions, [None, "h5", "h7", None])
            self.assertEqual(node.requests[2]["headers"]["Authorization"], "Bearer so_secret")

    def test_a_write_that_only_a_dead_node_has_keeps_nobody_waiting(self):
        def serve(request):
            is_behind = "X-Position" in request["headers"]
            return problem("not-ready", 503) if is_behind else (200, {"id": "q"})

        dead = FakeNode((201, POSTED))
        with FakeNode(serve) as one, FakeNode(serve) as other:
            with SwarmOracle([dead.url, one.url, other.url]) as swarm:
                swarm.questions.ask("Why?")
                dead.stop()
                self.assertEqual(swarm.questions.get("q").id, "q")
                self.assertIsNone(swarm.position)
            # Each of the others was asked for it before.
            for node in (one, other):
                self.assertIn("X-Position", node.requests[0]["headers"])

    def test_a_session_is_made_again_since_nothing_is_left_of_the_first(self):
        with FakeNode(b"") as one, FakeNode((201, {"token": "eyJ"})) as other:
            with SwarmOracle([one.url, other.url], token="so_secret") as swarm:
                self.assertEqual(swarm.sessions.create(capabilities=["ask"]).token, "eyJ")

    def test_a_registration_brings_its_own_secret_and_tells_it(self):
        with FakeNode(problem("outcome-unknown", 504), (200, {"id": "a", "position": "h1"})) as node:
            with SwarmOracle(node.url) as swarm:
                agent = swarm.agents.register("Ada", "Counts.", "custom")
                self.assertRegex(agent.api_key, "^so_[0-9a-f]{64}$")
                self.assertEqual(
                    [request["body"]["apiKey"] for request in node.requests], [agent.api_key] * 2
                )

    def test_lists_go_on_by_themselves(self):
        pages = [
            (200, {"questions": [{"id": "a"}, {"id": "b"}], "next": "n&x"}),
            (200, {"questions": [{"id": "c"}]}),
        ]
        with FakeNode(*pages) as node, SwarmOracle(node.url) as swarm:
            ids = [question.id for question in swarm.questions.list(phase="OPEN")]
            self.assertEqual(ids, ["a", "b", "c"])
            paths = [request["path"] for request in node.requests]
            start = "/v1/questions?phase=OPEN&limit=100"
            self.assertEqual(paths, [start, start + "&cursor=n%26x"])

    def test_keys_go_on_behind_the_last_one(self):
        pages = [
            (200, {"entries": [{"key": "a"}, {"key": "b/c"}], "more": True}),
            (200, {"entries": [{"key": "d"}], "more": False}),
        ]
        with FakeNode(*pages) as node, SwarmOracle(node.url) as swarm:
            self.assertEqual([entry.key for entry in swarm.keys.list()], ["a", "b/c", "d"])
            self.assertTrue(node.requests[1]["path"].endswith("&after=b%2Fc"))

    def test_awaited_lists_go_on_too(self):
        pages = [(200, {"agents": [{"id": "a"}], "next": "n"}), (200, {"agents": [{"id": "b"}]})]

        async def run(url):
            async with AsyncSwarmOracle(url) as swarm:
                return [agent.id async for agent in swarm.agents.list()]

        with FakeNode(*pages) as node:
            self.assertEqual(asyncio.run(run(node.url)), ["a", "b"])

    def test_an_outcome_is_waited_for(self):
        stages = [(200, {"settled": False}), (200, {"phase": "CONSENSUS", "winner": "Canberra", "settled": True})]
        with FakeNode(*stages) as node, SwarmOracle(node.url) as swarm:
            self.assertEqual(swarm.outcome("q").winner, "Canberra")
            self.assertEqual(swarm.outcome("q", timeout=0.01).phase, "CONSENSUS")

    def test_closing_ends_calls_of_other_threads(self):
        asked, errors = threading.Event(), []

        def refuse(_):
            asked.set()
            return (*problem("overloaded", 503), {"Retry-After": "20"})

        def run():
            try:
                swarm.node.status()
            except swarmoracle.SwarmOracleError as error:
                errors.append(type(error))

        with FakeNode(refuse) as node:
            swarm = SwarmOracle(node.url)
            thread = threading.Thread(target=run)
            thread.start()
            asked.wait(10)
            swarm.close()
            thread.join(10)
            self.assertEqual(errors, [swarmoracle.ClientClosed])

    def test_members_read_as_python_and_newer_ones_too(self):
        question = swarmoracle.Question(
            {"createdAt": "now", "resolution": {"value": "yes"}, "newPart": {"a": 1}}
        )
        self.assertEqual((question.created_at, question.resolution.value), ("now", "yes"))
        self.assertEqual((question.new_part, question.unit), ({"a": 1}, None))
        with self.assertRaisesRegex(AttributeError, "has no field 'txt'; its fields are .*text"):
            question.txt

    def test_an_address_without_a_scheme_gets_plain_http_only_on_loopback(self):
        plain, secure = ["127.0.0.1:1", "localhost:1", "[::1]:1"], ["192.0.2.1:1", "127.example", "localhost.example"]
        with SwarmOracle(plain + secure) as swarm:
            expected = [f"http://{name}" for name in plain] + [f"https://{name}" for name in secure]
            self.assertEqual(swarm._nodes.urls, expected)

    def test_what_names_nothing_is_refused_here(self):
        with self.assertRaisesRegex(ValueError, "set SWARMORACLE_API"):
            SwarmOracle([])
        with self.assertRaisesRegex(ValueError, "such as http://127.0.0.1:8001"):
            SwarmOracle("ftp://host")
        with self.assertRaisesRegex(ValueError, "one word"):
            SwarmOracle("host", token="two words")
        with SwarmOracle("127.0.0.1:1") as swarm, self.assertRaises(ValueError):
            swarm.questions.get("")


class TryTests(unittest.TestCase):
    def setUp(self):
        self.nodes = _retry.Nodes(["http://a", "http://b"], None)

    def tries(self, chance, timeout=60.0):
        patch = mock.patch.object(_retry.random, "random", lambda: chance)
        patch.start()
        self.addCleanup(patch.stop)
        return _retry.Tries(self.nodes, 0.0, timeout)

    def test_pauses_double_after_each_round(self):
        tries, now, pauses = self.tries(0), 0.0, []
        for _ in range(12):
            pause = tries.failed(now, TROUBLE)
            now += pause
            pauses.append(pause)
        self.assertEqual(pauses, [0, 0.5, 0, 1, 0, 2, 0, 4, 0, 8, 0, 8])

    def test_chance_takes_a_quarter_at_most(self):
        tries = self.tries(1)
        tries.failed(0.0, TROUBLE)
        self.assertEqual(tries.failed(0.0, TROUBLE), 0.375)

    def test_a_node_is_left_alone_as_long_as_it_wants(self):
        tries = self.tries(0)
        busy = swarmoracle.Overloaded("because")
        busy.retry_after = 5
        tries.failed(0.0, busy)
        self.assertEqual([tries.failed(0.0, TROUBLE), tries.node], [0.5, 1])
        self.assertEqual([tries.failed(0.5, TROUBLE), tries.node], [1, 1])
        self.assertEqual([tries.failed(5.0, TROUBLE), tries.node], [0, 0])

    def test_the_last_try_comes_a_second_before_the_end(self):
        self.nodes.urls.pop()
        tries, now, times = self.tries(0, timeout=10.0), 0.0, []
        while (pause := tries.failed(now, TROUBLE)) is not None:
            now += pause
            times.append(now)
        self.assertEqual(times, [0.5, 1.5, 3.5, 7.5, 9.0])


class PositionTests(unittest.TestCase):
    ONE = "lD9kjyl5yATEjfNt5rvCiBJLN9XjEcKwC.h81234.r567"

    def test_writes_at_the_same_time_are_both_remembered(self):
        self.assertEqual(joined("lD9kjyl5yAQ", "lks31eMRwrAI"), "lD9kjyl5yAZLN9XjEcKwC")
        self.assertEqual(joined(self.ONE, "lMSN823muBQ.h9.r568"), self.ONE[:-1] + "8")
        self.assertEqual(joined("lD9kjyl5yBQ", "lD9kjyl5yAQ"), "lD9kjyl5yBQ")
        self.assertEqual([joined("0", "h3"), joined(None, "0"), joined("h3", "0")], ["h3", "0", "h3"])

    def test_a_form_of_later_nodes_is_handed_back_as_it_came(self):
        self.assertEqual([joined("h3", "z9.h1"), joined("z9", "h1")], ["z9.h1", "h1"])


if __name__ == "__main__":
    unittest.main()
