"""Synced records, the queue, keyed memories and leases, under concurrent callers on real nodes."""

import itertools
import os
import random
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import swarmoracle
from local_cluster import PROGRAM, eventually
from swarmoracle import NotFound, SwarmOracleError


class Case(unittest.TestCase):
    def setUp(self):
        self.random = random.Random(os.environ.get("SEED", "1"))
        self.cluster = self.enterContext(swarmoracle.local(4, executable=PROGRAM))
        self.pool = self.enterContext(ThreadPoolExecutor(8))

    def swarm(self, name, *options):
        self.cluster.run("swarm", "create", name, *options)
        return self.cluster.agent("worker", swarm=name)


class Swarms(Case):
    def peer(self, agents, kind):
        for name, other in itertools.permutations(agents, 2):
            copier = agents[name].agents.get("me").id
            self.cluster.run("swarm", "peer", name, other, "--send", kind, "--accept", kind, "--agent", copier)

    def test_a_random_sync_graph_converges_to_the_last_write(self):
        def state(policy, name):
            try:
                return [(write.value, write.operation) for write in agents[name].records.get(policy, "k").writes]
            except NotFound:
                return []

        def values(policy, name):
            return [value for value, _ in state(policy, name)]

        def write_in_turns(policy, writers):
            """Each writer has seen the previous value, so there is never a conflict."""
            last = []
            for turn, name in enumerate(writers):
                eventually(lambda name=name, last=last: values(policy, name) == last)
                agents[name].records.put(policy, "k", -1, priority=9)
                if last := [turn] * (turn != 3):
                    agents[name].records.put(policy, "k", turn, consistency="final")
                else:
                    # Otherwise the next writer could not tell the deletion from a record that has not arrived.
                    eventually(lambda: all(values(policy, other) for other in agents))
                    agents[name].records.delete(policy, "k")
            eventually(lambda: all(values(policy, name) == last for name in agents))

        agents = {name: self.swarm(name, "--hosts", hosts) for name, hosts in dict(a="1,2", b="3,4", c="2,3").items()}
        policies, edges = ["lww", "priority", "siblings"], ["ab", "bc", "ca", self.random.choice(["ba", "cb", "ac"])]
        self.peer(agents, "sync")
        for policy, agent in itertools.product(policies, agents.values()):
            agent.collections.define(policy, policy, consistency="final")
        for policy, (source, target) in itertools.product(policies, edges):
            agents[source].queue.send(target, "sync", {"collection": policy, "everySeconds": 1})
        list(self.pool.map(write_in_turns, policies, [self.random.choices("abc", k=6) for _ in policies]))
        before = [state(*pair) for pair in itertools.product(policies, agents)]

        # With the same context, these are concurrent whenever they arrive.
        agents["a"].records.put("siblings", "both", 0)
        eventually(lambda: agents["b"].records.get("siblings", "both"), ignoring=NotFound)
        context = agents["a"].records.get("siblings", "both").context
        for name in "ab":
            agents[name].records.put("siblings", "both", name, context=context)
        third = agents["c"].records
        eventually(lambda: [one.value for one in third.get("siblings", "both").writes] == ["a", "b"], ignoring=NotFound)
        third.put("siblings", "both", "merged")
        eventually(lambda: all(agent.records.get("siblings", "both").value == "merged" for agent in agents.values()))
        (resolved,) = third.conflicts(status="resolved")
        self.assertEqual([one.value for one in resolved.writes if one.origin_at], ["a", "b"])
        self.assertEqual([state(*pair) for pair in itertools.product(policies, agents)], before)

    def test_messages_are_extended_requeued_and_cancelled(self):
        sender, receiver = self.swarm("a"), self.swarm("b")
        self.peer({"a": sender, "b": receiver}, "notify")
        admin, sent = self.cluster.operator(swarm="b"), sender.queue.send("b", "notify", 1, max_attempts=1, priority=9)
        (claimed,) = receiver.queue.claim().messages
        receiver.queue.extend(sent.id, claimed.token, lease_seconds=60)
        self.assertRaises(swarmoracle.MessageState, sender.queue.cancel, sent.id)
        receiver.queue.retry(sent.id, claimed.token)
        self.assertIn("dead messages (1)", str(admin.swarms.health("b").reasons))
        self.assertRegex(admin.call(str, "GET", "/metrics"), r'swarmoracle_queue_messages\{.*"dead".*\} 1')
        for _ in range(2):
            self.assertEqual(receiver.queue.requeue(sent.id, idempotency_key="once").state, "queued")
        self.assertIn("cancelled", self.cluster.run("swarm", "cancel", "a", sent.id))
        waiting = sender.queue.send("b", "notify", 2)
        self.cluster.run("swarm", "peer", "b", "a", "--remove")
        eventually(lambda: sender.queue.get(waiting.id).state == "rejected")

    def test_deleting_records_frees_the_budget(self):
        agent = self.swarm("a", "--hosts", 1, "--memory", "1M")
        agent.collections.define("c", "lww")
        with self.assertRaises(swarmoracle.SwarmFull):
            for count in range(3_000):
                agent.records.put("c", str(count), 1)
        for key in range(100):
            agent.records.delete("c", str(key))
        agent.questions.ask("Is there room again?")
        with self.assertRaises(swarmoracle.SwarmFull):
            for key in range(100):
                agent.records.put("c", str(key), 1)


def step(versions, operation):
    """The sequential model of one key: returns its versions, newest first, and the operation's result."""
    kind, text, user = operation
    if kind == "put":
        return [(text, user), *versions], None
    if kind == "key" or versions and versions[0][1] == user:
        return [], len(versions[:1])
    kept = [version for version in versions if version[1] != user]
    return kept, len(versions) - len(kept)


class Memories(Case):
    def setUp(self):
        super().setUp()
        self.cluster.run("swarm", "create", "lab")
        self.agent = self.cluster.agent("keeper", swarm="lab")

    def at(self, node):
        return self.cluster.client(self.agent.token, node=node, failover=False, swarm="lab").memories

    def test_keyed_memories_equal_a_sequential_model(self):
        def perform(operation):
            kind, text, user = operation
            if kind == "put":
                ids[text] = memories.remember(text, key=key, metadata={"user": user}, consistency="quorum").id
                return None
            return memories.forget_where(key=key, **({} if kind == "key" else {"metadata": {"user": user}})).forgotten

        def replay(versions, order):
            for operation, result in order:
                versions, expected = step(versions, operation)
                if result != expected:
                    return None
            return versions

        # Three of the nodes are replicas of the space.
        for number in range(24):
            key, memories, versions, ids = f"k{number}", self.at(number % 4 + 1), [], {}
            for turn in range(2):
                kinds = self.random.choices(["put", "key", "user"], [4, 1, 2], k=5)
                operations = [(kind, f"v{turn}{n}", self.random.choice("xy")) for n, kind in enumerate(kinds)]
                results = list(zip(operations, self.pool.map(perform, operations), strict=True))
                possible = [replay(versions, order) for order in itertools.permutations(results)]
                found = [one for head in memories.list(key=key) for one in [head, *memories.history(head.id).memories]]
                versions = [(one.text, one.raw["metadata"]["user"]) for one in found]
                self.assertIn(versions, possible, results)
                for text in ids.keys() - dict(versions):
                    self.assertRaises(NotFound, memories.get, ids[text])

    def chain(self, users):
        memories, ids = self.at(1), []
        for user in users:
            ids.append(memories.remember(user, metadata={"user": user}, replaces=ids[-1:] or None).id)
        return memories, ids

    def test_a_history_stays_linked_across_erased_versions(self):
        memories, ids = self.chain("x" + "y" * 40 + "z")
        self.assertEqual(memories.forget_where(metadata={"user": "y"}).forgotten, 40)
        self.assertEqual([one.id for one in memories.history(ids[-1]).memories], ids[:1])
        self.assertIn(ids[0], memories.get(ids[-1]).replaces)
        memories.forget(ids[-1])
        self.assertRaises(NotFound, memories.get, ids[0])

    def test_a_history_is_erased_beyond_the_limit_of_a_request(self):
        memories, ids = self.chain("x" * 2_100 + "z")
        self.assertTrue(memories.forget_where(metadata={"user": "z"}).more)
        memories.forget(ids[-1])
        self.assertEqual(memories.forget_where(metadata={"user": "x"}).forgotten, 0)
        self.assertRaises(NotFound, memories.get, ids[0])

    def test_concurrent_deletions_have_one_winner(self):
        def delete(memories, memory, by_id):
            try:
                return bool(memories.forget(memory)) if by_id else memories.forget_where(tags=["t"]).forgotten
            except NotFound:
                return 0

        for memories in map(self.at, [1, 2, 3, 4] * 3):
            memories.refresh()
            memory = memories.remember("Once", tags=["t"], consistency="quorum").id
            self.assertEqual(sum(self.pool.map(delete, [memories] * 8, [memory] * 8, [0, 1] * 4)), 1)

    def test_the_loser_of_a_partition_never_returns(self):
        left, right = self.at(1), self.at(3)
        left.remember("Creates the space", consistency="final")
        right.refresh()
        self.cluster.partition([1, 2])
        loser, winner = (side.remember("Draft", key="k", consistency="local").id for side in (left, right))
        self.assertRaises(SwarmOracleError, left.refresh, timeout=2)
        self.cluster.heal()
        eventually(lambda: right.get(loser).replaced_by == winner, ignoring=NotFound)
        correction = right.remember("Correction", replaces=[winner]).id
        self.assertEqual(list(right.list(key="k")), [])
        right.forget(correction)
        self.assertRaises(NotFound, right.get, loser)

    def test_a_fresh_read_sees_a_local_write_of_a_slow_node(self):
        def refresh_in_time(reader):
            """A refresh leaves out a host that a busy machine stalls for a second."""
            start = time.monotonic()
            reader.refresh()
            return time.monotonic() - start < 1

        self.cluster.run("cluster", "slow", 1, "--delay", "30ms")
        writer, readers = self.at(1), [self.at(node) for node in (2, 3, 4)]
        for number, reader in enumerate(readers * 7):
            writer.remember(f"Version {number}", key="k", consistency="local")
            eventually(lambda reader=reader: refresh_in_time(reader))
            self.assertEqual([one.text for one in reader.list(key="k")], [f"Version {number}"])

    def test_filters(self):
        memories = self.agent.memories
        for user, year in ("Ann", 1), ("Joanna", 2), ("Bob", 3):
            memories.remember(user, metadata={"user": user, "year": year, "OR": year}, tags=["t"])
        for wanted, metadata in [
            ("Joanna", {"user": {"contains": "ann"}}),
            ("Ann Joanna", {"user": {"$icontains": "ANN"}}),
            ("Ann Bob", {"OR": [{"user": "Ann"}, {"AND": [{"year": {"gt": 1}}, {"year": {"ne": 2}}]}]}),
            ("Bob", {"NOT": [{"user": "Ann"}, {"year": 2}]}),
            ("Bob", {"OR": {"gt": 2}}),
        ]:
            for found in memories.list(metadata=metadata), memories.recall("t", metadata=metadata).memories:
                self.assertEqual(sorted(one.text for one in found), wanted.split())
        for metadata in {"AND": []}, {"$or": [{}]}, {"NOT": {}}, {"user": {"contains": ""}}, {"OR": [{"a": 1}] * 17}:
            self.assertRaises(SwarmOracleError, memories.forget_where, metadata=metadata)
        with self.assertRaisesRegex(SwarmOracleError, "metadata.user"):
            memories.forget_where(metadata={"user": {"ne": None}})
        self.assertEqual(memories.forget_where(metadata={"$or": [{"year": 1}, {"year": 2}]}).forgotten, 2)


class Leases(Case):
    def test_a_lease_outlives_a_follower_that_hangs(self):
        follower = self.cluster.leader() % 4 + 1
        leases = self.cluster.operator(node=follower).leases
        lease, start = leases.grant(6_000).lease, time.monotonic()
        self.cluster.run("cluster", "pause", follower)
        self.addCleanup(self.cluster.kill, follower)
        eventually(lambda: leases.keep(lease) and time.monotonic() > start + 6)


if __name__ == "__main__":
    unittest.main()
