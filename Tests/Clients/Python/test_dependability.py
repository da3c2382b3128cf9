"""Forks, failover, timeouts, arguments, the environment, watches and locks."""

import asyncio
import datetime
import json
import os
import pickle
import ssl
import subprocess
import tempfile
import threading
import time
import unittest
from unittest import mock

import swarmoracle
from fake_node import FakeNode, problem
from swarmoracle import AsyncSwarmOracle, SwarmOracle, _retry

HELD = (200, {"lease": 7, "token": 9})


def frame(name, cursor=None, **members):
    return ((f"id: {cursor}\n" if cursor else "") + f"event: {name}\ndata: {json.dumps(members)}\n\n").encode()


def in_child(function):
    """Runs a function in a forked child; returns whether it returned something true."""
    if (child := os.fork()) == 0:
        status = 1
        try:
            status = 0 if function() else 1
        finally:
            os._exit(status)
    return os.waitpid(child, 0)[1] == 0


class ReferralTests(unittest.TestCase):
    def error_at_the_end(self, *earlier):
        """Returns the error of a call whose time runs out during the survey that a referral starts."""
        call = _retry.Call(_retry.Nodes("a:1,b:2", None), "GET", "/v1/keys/k", None, None, None, None, 0.0, 5.0)
        for status, document in (*earlier, problem("not-ready", 503)):
            call.headers(0.0)
            levels = "local" if status == 503 else "local, quorum, final, ordered"
            call.answered(status, {"X-Serves": f"cluster=ab, {levels}"}, json.dumps(document).encode(), 0.0)
        with self.assertRaises(swarmoracle.SwarmOracleError) as raised:
            call.surveyed(_retry.Survey({}, 0.0, 6.0), 6.0)
        return raised.exception.kind

    def test_the_error_of_another_node_is_reported_instead(self):
        self.assertEqual(self.error_at_the_end(problem("storage-failed", 500)), "storage-failed")

    def test_it_is_reported_if_there_is_no_other_error(self):
        self.assertEqual(self.error_at_the_end(), "not-ready")


class ForkTests(unittest.TestCase):
    def test_a_child_opens_its_own_connection_and_leaves_the_parents_open(self):
        with FakeNode((200, {"value": "v"})) as node, SwarmOracle(node.url) as swarm:
            swarm.keys.get("parent")
            self.assertTrue(in_child(lambda: swarm.keys.get("child").value == "v" and not swarm.close()))
            swarm.keys.get("parent")
            self.assertEqual(len(node._connections), 2)

    def test_an_async_child_opens_its_own_connection(self):
        with FakeNode((200, {"value": "v"})) as node, asyncio.Runner() as runner:
            swarm = AsyncSwarmOracle(node.url)
            runner.run(swarm.keys.get("parent"))
            self.assertTrue(in_child(lambda: asyncio.run(swarm.keys.get("child")).value == "v"))
            runner.run(swarm.keys.get("parent"))
            runner.run(swarm.aclose())
            self.assertEqual(len(node._connections), 2)

    def test_a_child_cannot_read_an_inherited_stream(self):
        def refuses():
            with self.assertRaisesRegex(swarmoracle.SwarmOracleError, "fork"):
                next(stream)
            return True

        with FakeNode([frame("put", 1, key="a"), frame("put", 2, key="b")]) as node, SwarmOracle(node.url) as swarm:
            stream = swarm.keys.watch()
            next(stream)
            self.assertTrue(in_child(refuses))
            self.assertEqual(next(stream).key, "b")

    def test_a_child_does_not_release_the_lock_of_its_parent(self):
        with FakeNode(HELD) as node, SwarmOracle(node.url) as swarm:
            context = swarm.locks.hold("job")
            with context:
                self.assertTrue(in_child(lambda: not context.__exit__(None, None, None)))
                self.assertNotIn("DELETE", [request["method"] for request in node.requests])


class TimeoutTests(unittest.TestCase):
    def call(self, *, query=None, body=None, key="k", timeout=100.0):
        return _retry.Call(_retry.Nodes("a", None), "POST", "/v1/x", query, body, key, None, 0.0, timeout)

    def test_a_recall_fails_over(self):
        async def awaited(urls):
            async with AsyncSwarmOracle(urls) as swarm:
                return await swarm.memories.recall("tea")

        for failure in (b"", problem("outcome-unknown", 504)):
            with FakeNode(failure) as bad, FakeNode((200, {"memories": []})) as good:
                with SwarmOracle([bad.url, good.url]) as swarm:
                    self.assertEqual(swarm.memories.recall("tea").memories, [])
                self.assertEqual(asyncio.run(awaited([bad.url, good.url])).memories, [])

    def test_a_failed_read_is_not_an_unknown_outcome(self):
        with FakeNode(b"") as node, SwarmOracle(node.url) as swarm, self.assertRaises(swarmoracle.Unreachable):
            swarm.memories.recall("tea", timeout=0.5)

    def test_an_attempt_lasts_as_long_as_the_request_needs(self):
        self.assertEqual(self.call().seconds(0), 8)
        self.assertEqual(self.call(body={"waitMilliseconds": 25_000}).seconds(0), 33)
        self.assertEqual(self.call(query={"timeout": 20_000}).seconds(0), 23)
        self.assertEqual(self.call(key=None).seconds(0), 100)
        self.assertEqual(self.call(body={"waitMilliseconds": 25_000}, timeout=5).seconds(0), 5)

    def test_a_slow_call_gets_longer_attempts(self):
        slow = lambda _: time.sleep(0.25) or HELD  # noqa: E731
        with mock.patch.multiple(_retry, TRY_SECONDS=0.1, FIRST_PAUSE=0.001), FakeNode(slow) as node:
            with SwarmOracle(node.url) as swarm:
                self.assertEqual(swarm.leases.grant(1_000).lease, 7)

    def test_a_wait_extends_the_default_timeout(self):
        with FakeNode(lambda _: time.sleep(0.3) or HELD) as node, SwarmOracle(node.url, timeout=0.1) as swarm:
            self.assertEqual(swarm.locks.acquire("job", 7, wait_milliseconds=20_000).token, 9)
            self.assertEqual(len(node.requests), 1)


class KeyReplacementTests(unittest.TestCase):
    def replace(self, node):
        with mock.patch.object(_retry, "FIRST_PAUSE", 0.001), SwarmOracle(node.url, token="so_old") as swarm:
            return swarm.call(dict, "POST", "/v1/agents/me/key", body={}, key="k", secret="apiKey")["apiKey"]

    def test_a_lost_response_does_not_lock_the_agent_out(self):
        with FakeNode(b"", problem("unauthenticated", 401), (200, {})) as node:
            key = self.replace(node)
        tokens = [request["headers"]["Authorization"] for request in node.requests]
        self.assertEqual(tokens, ["Bearer so_old", "Bearer so_old", f"Bearer {key}"])

    def test_an_error_after_a_lost_response_has_the_new_key(self):
        with FakeNode(b"", problem("unauthenticated", 401)) as node:
            with self.assertRaises(swarmoracle.Unauthenticated) as caught:
                self.replace(node)
        self.assertEqual(caught.exception.api_key, node.requests[0]["body"]["apiKey"])


class ArgumentTests(unittest.TestCase):
    def sent(self, call):
        with FakeNode((200, {})) as node, SwarmOracle(node.url) as swarm:
            call(swarm)
            return node.requests[0]

    def test_remember_takes_the_text_by_position(self):
        self.assertEqual(self.sent(lambda swarm: swarm.memories.remember("x"))["body"], {"text": "x"})

    def test_batches_take_both_spellings_and_leave_user_data_alone(self):
        memories = [{"valid_from": "a", "metadata": {"user_id": 1}}, {"validFrom": "b"}]
        body = self.sent(lambda swarm: swarm.memories.remember_many(memories))["body"]
        self.assertEqual(body["memories"], [{"validFrom": "a", "metadata": {"user_id": 1}}, {"validFrom": "b"}])
        with self.assertRaises(ValueError):
            self.sent(lambda swarm: swarm.memories.remember_many([{"valid_from": "a", "validFrom": "b"}]))

    def test_dates_have_an_offset_in_bodies_and_queries(self):
        noon = datetime.datetime(2026, 5, 8, 12)
        body = self.sent(lambda swarm: swarm.questions.ask("Why?", deadline=noon))["body"]
        self.assertEqual(body["deadline"], noon.astimezone().isoformat())
        request = self.sent(lambda swarm: list(swarm.questions.list(since=noon.replace(tzinfo=datetime.UTC))))
        self.assertIn("since=2026-05-08T12%3A00%3A00%2B00%3A00", request["path"])

    def test_the_token_comes_from_the_environment_unless_one_is_given(self):
        with mock.patch.dict(os.environ, SWARMORACLE_TOKEN=" so_x\n", SWARMORACLE_API="a:1"):
            tokens = [SwarmOracle(token=token).token for token in (None, "so_y", "")]
        self.assertEqual(tokens, ["so_x", "so_y", None])

    def test_a_private_authority_comes_from_the_environment(self):
        with tempfile.TemporaryDirectory() as folder:
            command = "openssl req -x509 -newkey ed25519 -nodes -keyout key -out cert -subj /CN=node"
            names = ["-addext", "subjectAltName=IP:127.0.0.1"]
            subprocess.run(command.split() + names, cwd=folder, check=True, capture_output=True)
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(f"{folder}/cert", f"{folder}/key")
            with FakeNode((200, {"value": "v"}), tls=tls) as node:
                with SwarmOracle(node.url, timeout=0.5) as swarm, self.assertRaises(swarmoracle.Unreachable):
                    swarm.keys.get("k")
                with mock.patch.dict(os.environ, SSL_CERT_FILE=f"{folder}/cert"), SwarmOracle(node.url) as swarm:
                    self.assertEqual(swarm.keys.get("k").value, "v")


class StreamTests(unittest.TestCase):
    def test_typed_events_behave_as_plain_ones_did(self):
        stream = [frame("answer:submitted", "c", id="1", value="4"), frame("weather:updated", degrees=3)]
        with FakeNode(stream) as node, SwarmOracle(node.url) as swarm, swarm.events("question:q") as events:
            answer, unknown = next(events), next(events)
        self.assertIsInstance(answer, swarmoracle.AnswerSubmittedEvent)
        self.assertEqual(answer, swarmoracle.Event({"type": "answer:submitted", "id": "1", "value": "4"}))
        self.assertEqual(pickle.loads(pickle.dumps(answer)), answer)
        self.assertFalse(hasattr(answer, "content"))
        self.assertEqual((type(unknown), unknown.degrees, unknown.id), (swarmoracle.Event, 3, None))

    def test_a_watch_resumes_without_repeating_a_revision_that_was_cut(self):
        first = [frame("bookmark", 4, revision=4), frame("put", 5, key="a"), frame("delete", key="b")]
        second = [frame("delete", key="b"), frame("delete", 6, key="c"), frame("compacted", oldest=9)]
        keys = []
        with FakeNode(first) as one, FakeNode(second) as two, SwarmOracle([one.url, two.url]) as swarm:
            with self.assertRaises(swarmoracle.Compacted):
                for change in (watch := swarm.keys.watch("jobs/")):
                    keys.append(change.key)
        self.assertEqual((keys, watch.cursor), (["a", "b", "c"], "6"))
        self.assertEqual(two.requests[0]["path"], "/v1/watch?prefix=jobs%2F&after=5")


class LockTests(unittest.TestCase):
    def test_the_lease_is_renewed_and_revoked_also_after_an_exception(self):
        renewed = threading.Event()

        def answer(request):
            if request["path"].endswith("/keepalive"):
                renewed.set()
            return HELD

        async def awaited(url):
            async with AsyncSwarmOracle(url) as swarm, swarm.locks.hold("job", ttl_milliseconds=1_500) as lock:
                raise KeyError(lock.token, await asyncio.to_thread(renewed.wait, 10))

        def blocking(url):
            with SwarmOracle(url) as swarm, swarm.locks.hold("job", ttl_milliseconds=1_500) as lock:
                raise KeyError(lock.token, renewed.wait(10))

        for hold in (blocking, lambda url: asyncio.run(awaited(url))):
            renewed.clear()
            with FakeNode(answer) as node, self.assertRaisesRegex(KeyError, "9, True"):
                hold(node.url)
            self.assertEqual((node.requests[-1]["method"], node.requests[-1]["path"]), ("DELETE", "/v1/leases/7"))

    def test_a_lease_that_ends_or_cannot_be_renewed_loses_the_lock(self):
        for failure in (problem("not-found", 404), b""):
            with FakeNode(HELD, HELD, failure) as node, SwarmOracle(node.url) as swarm:
                with self.assertRaises(swarmoracle.LockLost), swarm.locks.hold("job", ttl_milliseconds=900) as lock:
                    while not lock.lost:
                        time.sleep(0.01)

    def test_a_long_wait_takes_several_requests_and_a_refusal_revokes_the_lease(self):
        with FakeNode(HELD, problem("lock-taken", 409)) as node, SwarmOracle(node.url) as swarm:
            with self.assertRaises(swarmoracle.LockTaken), swarm.locks.hold("job", wait_milliseconds=70_000):
                self.fail("the lock is not held")
        self.assertEqual([request["body"]["waitMilliseconds"] for request in node.requests[1:3]], [60_000, 10_000])
        self.assertEqual(node.requests[3]["method"], "DELETE")
