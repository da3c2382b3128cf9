"""The client in ordinary Python programs: cancellation, several event loops, many tasks, and common types."""

import asyncio
import decimal
import enum
import queue
import threading
import unittest

import numpy
from fake_node import FakeNode, problem
from swarmoracle import AsyncSwarmOracle, Forbidden, Model, NoFinality, SwarmOracle, Unreachable
from swarmoracle._adapters import Log

BOOKMARK = b"event: bookmark\nid: c0\ndata: {}\n\n"


def event(number):
    return b'event: answer:new\nid: c%d\ndata: {"id": "e%d"}\n\n' % (number, number)


class StreamTests(unittest.TestCase):
    def setUp(self):
        self.pieces = queue.Queue()
        self.addCleanup(self.pieces.put, None)
        self.node = self.enterContext(FakeNode(lambda _: iter(self.pieces.get, None)))
        self.pieces.put(BOOKMARK)

    def test_entering_subscribes(self):
        with SwarmOracle(self.node.url) as swarm, swarm.events("questions") as stream:
            self.assertEqual(len(self.node.requests), 1)
            self.pieces.put(event(1))
            self.assertEqual(next(stream).id, "e1")

    def test_an_error_on_entering_is_raised_by_the_first_read(self):
        with FakeNode(problem("forbidden", 403)) as node, SwarmOracle(node.url).events("questions") as stream:
            self.assertRaises(Forbidden, next, stream)

    def test_a_cancelled_read_loses_neither_an_event_nor_the_connection(self):
        async def main():
            async with AsyncSwarmOracle(self.node.url) as swarm, swarm.events("questions") as stream:
                self.assertEqual(len(self.node.requests), 1)
                for number in 1, 2:
                    with self.assertRaises(TimeoutError):
                        await asyncio.wait_for(anext(stream), 0.01)
                    self.pieces.put(event(number))
                    self.assertEqual(stream.cursor, f"c{number - 1}")
                    self.assertEqual((await anext(stream)).id, f"e{number}")

        asyncio.run(main())
        self.assertEqual(len(self.node.requests), 1)

    def test_overlapping_reads_get_different_events(self):
        async def main():
            async with AsyncSwarmOracle(self.node.url) as swarm, swarm.events("questions") as stream:
                reads = asyncio.gather(anext(stream), anext(stream))
                self.pieces.put(event(1) + event(2))
                return sorted(one.id for one in await reads)

        self.assertEqual(asyncio.run(main()), ["e1", "e2"])

    def test_a_stream_resumes_in_another_event_loop(self):
        with FakeNode(lambda _: [event(1)], lambda _: [event(2)]) as node:
            stream = AsyncSwarmOracle(node.url).events("questions")

            async def read():
                return (await anext(stream)).id

            self.assertEqual([asyncio.run(read()), asyncio.run(read())], ["e1", "e2"])
            self.assertIn("after=c1", node.requests[1]["path"])


class TaskTests(unittest.TestCase):
    def test_one_client_serves_several_event_loops(self):
        with FakeNode((201, {"id": "q"})) as node:
            swarm = AsyncSwarmOracle(node.url)
            self.assertEqual([asyncio.run(swarm.questions.ask("Why?")).id for _ in range(3)], ["q"] * 3)
            self.assertEqual(len(node.requests), 3)

    def test_many_calls_queue_and_a_lease_passes_them(self):
        renewed = threading.Event()

        def answer(request):
            if request["path"].endswith("/keepalive"):
                renewed.set()
            return (201, {"id": "q"}) if renewed.wait(20) else problem("forbidden", 403)

        async def main(url):
            async with AsyncSwarmOracle(url) as swarm:
                asks = [swarm.questions.ask("Why?") for _ in range(200)]
                return await asyncio.gather(*asks, swarm.leases.keep(7, timeout=30))

        with FakeNode(answer) as node:
            self.assertEqual(len(asyncio.run(main(node.url))), 201)
            self.assertLess(len(node._connections), 100)

    def test_queued_calls_follow_a_failover(self):
        async def main(urls):
            async with AsyncSwarmOracle(urls) as swarm:
                await asyncio.gather(*[swarm.agents.me() for _ in range(200)])

        with FakeNode(problem("overloaded", 503)) as first, FakeNode((200, {})) as second:
            asyncio.run(main([first.url, second.url]))
            self.assertEqual(len(first.requests), 32)

    def test_queued_calls_time_out_together_if_no_node_responds(self):
        async def main():
            async with AsyncSwarmOracle("127.0.0.1:1", timeout=1.5) as swarm:
                calls = asyncio.gather(*[swarm.agents.me() for _ in range(1_000)], return_exceptions=True)
                return await asyncio.wait_for(calls, 40)

        self.assertEqual({type(error) for error in asyncio.run(main())}, {Unreachable})


class ValueTests(unittest.TestCase):
    def test_numpy_enums_and_decimals_are_sent(self):
        color = enum.Enum("Color", {"RED": "red"}).RED
        third = decimal.Decimal(1) / 3
        with FakeNode((201, {"id": "q"})) as node, SwarmOracle(node.url) as swarm:
            swarm.questions.ask("Which?", choices=numpy.array([1, 2]), minimum_answers=numpy.int64(1))
            swarm.answers.submit("q", value=color, confidence=numpy.float32(0.9), stake=decimal.Decimal("0.10"))
            swarm.answers.submit("q", value=third, confidence=third, timeout=decimal.Decimal(5))
            swarm.memories.remember("Text", metadata={color: numpy.bool_(True), numpy.int8(3): numpy.arange(2)})
            for value in object(), numpy.clongdouble(1), numpy.timedelta64(5, "ns"):
                self.assertRaises(TypeError, swarm.answers.submit, "q", value=value)
        self.assertEqual(
            [request["body"] for request in node.requests],
            [
                {"text": "Which?", "choices": ["1", "2"], "minimumAnswers": 1},
                {"value": "red", "confidence": 0.9, "stake": 0.1},
                {"value": str(third), "confidence": 1 / 3},
                {"text": "Text", "metadata": {"red": True, "3": [0, 1]}},
            ],
        )

    def test_results_complete_their_fields_and_show_no_secret(self):
        result = Model({"apiKey": "so_1", "session": {"token": "so_2"}, "token": 7})
        self.assertLessEqual({"api_key", "session", "raw"}, set(dir(result)))
        self.assertEqual(repr(result), "Model(api_key='***', session={'token': '***'}, token=7)")

    def test_adapters_write_at_their_level_and_refuse_an_async_client(self):
        with FakeNode((201, {"forgotten": 1})) as node, SwarmOracle(node.url) as swarm:
            log = Log(swarm, "own", "session", consistency="quorum")
            log.append([("text", 1)])
            log.remove("item")
            self.assertEqual(["consistency=quorum" in request["path"] for request in node.requests], [True, True])
            self.assertRaises(TypeError, Log, AsyncSwarmOracle(node.url), "own", "session")


class ClusterTests(unittest.TestCase):
    @staticmethod
    def refusal(cluster):
        return *problem("not-ready", 503), {"X-Serves": f"cluster={cluster}, local, quorum, final, ordered"}

    @staticmethod
    def stream(cluster, number):
        head = f"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nX-Serves: cluster={cluster}\r\n\r\n"
        return head.encode() + event(number)

    def test_a_stream_follows_a_restore_after_a_refusal_by_the_old_cluster(self):
        with FakeNode(self.stream("aa", 1), self.refusal("aa"), self.refusal("bb"), self.stream("bb", 2)) as node:
            events = SwarmOracle(node.url).events("questions")
            self.assertEqual([next(events).id, next(events).id], ["e1", "e2"])

    def test_a_stream_asks_its_cluster_again_before_it_follows_another(self):
        with (
            FakeNode(self.stream("aa", 1), self.refusal("bb"), self.stream("bb", 9)) as first,
            FakeNode(self.stream("aa", 2), self.stream("aa", 3)) as second,
        ):
            events = SwarmOracle([first.url, second.url]).events("questions")
            self.assertEqual([next(events).id for _ in range(3)], ["e1", "e2", "e3"])


class EarlierNodeTests(unittest.TestCase):
    def test_finality_is_sought_at_nodes_that_do_not_say_what_they_serve(self):
        stopped = problem("no-finality", 503)
        with FakeNode(stopped) as first, FakeNode((200, {"id": "q"})) as second, FakeNode(stopped) as third:
            self.assertEqual(SwarmOracle([first.url, second.url]).questions.ask("Why?").id, "q")
            for urls, prefer_quorum in ([first.url, third.url, "127.0.0.1:1"], True), ([first.url, second.url], False):
                self.assertRaises(NoFinality, SwarmOracle(urls, prefer_quorum=prefer_quorum).questions.ask, "Why?")
