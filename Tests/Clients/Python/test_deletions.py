"""A deletion is sent only if its ID and all its conditions have a value."""

import asyncio
import inspect
import unittest

from fake_node import FakeNode
from swarmoracle import AsyncSwarmOracle, SwarmOracle
from swarmoracle._adapters import Log

FILTERS = "space", "kinds", "session", "since", "until", "minimum_reward", "success", "key", "metadata"
CALLS = [
    *(lambda swarm, name=name: swarm.memories.forget_where(tags=["chat"], **{name: None}) for name in FILTERS),
    lambda swarm: swarm.memories.forget_where(session="a", tags=None),
    lambda swarm: swarm.memories.forget_where(sesion="a", tags=["chat"]),
    lambda swarm: swarm.memories.unlink("a", "b", relation=None),
    lambda swarm: swarm.keys.delete("k", if_version=None),
    lambda swarm: swarm.keys.put("k", value="v", if_version=None),
    lambda swarm: swarm.locks.release("l", 1, token=None),
    lambda swarm: swarm.records.delete("c", "k", context=None),
    lambda swarm: swarm.keys.delete(None),
    lambda swarm: swarm.records.delete("c", None),
    lambda swarm: swarm.memories.erase_all(None),
    lambda swarm: swarm.spaces.erase(None),
    lambda swarm: swarm.panels.delete(None),
    lambda swarm: swarm.swarms.terminate(None),
]


class DeletionTests(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(FakeNode((200, {})))
        self.swarm = self.enterContext(SwarmOracle(self.node.url))

    def test_none_is_an_error(self):
        async def main():
            async with AsyncSwarmOracle(self.node.url) as waiting:
                for number, call in enumerate(CALLS):
                    for swarm in self.swarm, waiting:
                        with self.subTest(number), self.assertRaisesRegex(TypeError, "None|sesion"):
                            if inspect.isawaitable(result := call(swarm)):
                                await result

        asyncio.run(main())
        self.assertEqual(self.node.requests, [])

    def test_an_omitted_condition_is_not_sent_and_a_false_one_is(self):
        self.swarm.memories.forget_where(success=False, consistency=None)
        self.swarm.keys.put("k", value="v", if_version=0, lease=None)
        self.swarm.keys.delete("k")
        self.assertEqual(
            [(request["path"], request["body"]) for request in self.node.requests],
            [
                ("/v1/memories/forget", {"success": False}),
                ("/v1/kv/k", {"value": "v", "ifVersion": 0}),
                ("/v1/kv/k", None),
            ],
        )

    def test_an_adapter_needs_a_space(self):
        for space in None, "":
            self.assertRaisesRegex(ValueError, "space", Log, self.swarm, space, "session")
