"""Gives each framework adapter and its in-memory counterpart the same random operations.

SWARMORACLE_API names the nodes. Two clients at different nodes take turns, as two processes would.
"""

import asyncio
import os
import random
import unittest
import uuid
from datetime import datetime
from unittest import mock

from agents import SQLiteSession
from autogen_core.memory import ListMemory, MemoryContent, MemoryMimeType
from autogen_core.model_context import UnboundedChatCompletionContext
from autogen_core.models import UserMessage
from langgraph.graph import START, StateGraph
from langgraph.store.base import GetOp, PutOp
from langgraph.store.memory import InMemoryStore
from swarmoracle import SwarmOracle
from swarmoracle.autogen import Memory
from swarmoracle.langgraph import Store
from swarmoracle.openai_agents import Session

TEXTS = ["", " ", "tea", "tea", "Привет", "\x1b[31mred\x1b[0m", "\x1b[0m", "a\r\nb\0", "😀" * 50, 'a "b" \\c']
LABELS = ["a", "b", "ab", "a b", "é/%2E", "x" * 250]


class AdapterTest(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        nodes = os.environ["SWARMORACLE_API"].split(",")
        self.clients = [self.enterContext(SwarmOracle(node)) for node in (nodes[0], nodes[-1])]
        token = self.clients[0].agents.register("Adapter", "Tests.", "custom", consistency="quorum").api_key
        for client in self.clients:
            client.token = token
        self.last = self.clients[0]
        self.random = random.Random(int(os.environ.get("SEED", "1")))

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)

    def client(self):
        """One of the two, which has heard of what the other did."""
        position, self.last = self.last.position, self.random.choice(self.clients)
        self.last.position = position
        return self.last

    def text(self):
        return 'é"' * 60_000 if self.random.random() < 0.03 else self.random.choice(TEXTS)

    async def test_store(self):
        pick, expected = self.random.choice, InMemoryStore()
        filters = [None, {"n": 1}, {"n": {"$gte": 1, "$ne": 2}}, {"deep": {"list": [1]}}, {"text": "tea"}]

        def plain(items):
            return sorted((item.namespace, item.key, repr(item.value)) for item in items if item)

        for _ in range(400):
            store, action = Store(self.client()), self.random.random()
            namespace, key = tuple(pick(LABELS) for _ in range(pick([1, 1, 2]))), pick(["k", "K", " k", "😀"])
            if action < 0.5:
                value = {"text": pick(TEXTS), "n": pick([0, 1, 2, 2.5]), "deep": {"list": pick([[], [1], [1, None]])}}
                ops = [GetOp(namespace, key), PutOp(namespace, key, value if action < 0.35 else None)]
                self.assertEqual(plain(await store.abatch(ops)), plain(expected.batch(ops)))
            elif action < 0.85:
                options = {"filter": pick(filters), "limit": 1_000, "query": pick([None, "tea"])}
                prefix = namespace[: pick([0, 1, 2])]
                found = store.search(prefix, **options)
                self.assertEqual(plain(found), plain(expected.search(prefix, **options)))
                self.assertEqual(store.search(prefix, **options | {"offset": 1, "limit": 2}), found[1:3])
            else:
                # InMemoryStore also lists namespaces that were only read or are empty again.
                filled = InMemoryStore()
                filled.batch(PutOp(item.namespace, item.key, {}) for item in expected.search((), limit=1_000))
                options = {
                    pick(["prefix", "suffix"]): pick([None, ("*", "a"), namespace]),
                    "max_depth": pick([None, 1]),
                }
                self.assertEqual(store.list_namespaces(**options), filled.list_namespaces(**options))

    def test_a_filtered_search_is_one_request(self):
        writer, reader = Store(self.clients[0]), Store(self.clients[1])
        values = [{"text": "tea", "n": n, "id": uuid.UUID(int=n), "at": datetime(2000 + n, 1, 1)} for n in range(300)]
        writer.batch(PutOp(("a",), str(value["n"]), value) for value in values)
        self.assertEqual(reader.get(("a",), "7").value["at"], "2007-01-01T00:00:00")
        for wanted in {"n": {"$gt": 6, "$lt": 8}}, {"id": values[7]["id"]}, {"at": values[7]["at"]}:
            with mock.patch.object(self.clients[0], "call", wraps=self.clients[0].call) as call:
                self.assertEqual(writer.search(("a",), query="tea", filter=wanted, limit=1)[0].key, "7")
            self.assertEqual(call.call_count, 1)

    async def test_concurrent_pops_differ(self):
        session = Session("pops", self.clients[0])
        await session.add_items([{"role": "user", "content": str(n)} for n in range(10)])
        popped = await asyncio.gather(*[session.pop_item() for _ in range(6)])
        self.assertEqual(sorted(item["content"] for item in popped), list("456789"))

    def test_store_in_a_graph(self):
        def node(state, *, store):
            for key, text in {"pet": "My dog sleeps in the kitchen", "job": "I audit invoices"}.items():
                store.put(("users", "ann"), key, {"text": text})
            return {"found": store.search(("users",), query="puppy", limit=1)[0].key}

        graph = StateGraph(dict).add_node(node).add_edge(START, "node").compile(store=Store(self.client()))
        self.assertEqual(graph.invoke({}), {"found": "pet"})

    async def test_session(self):
        pick = self.random.choice
        expected = {name: SQLiteSession(name) for name in ("chat", "chat ", "é" * 300)}
        for _ in range(300):
            name, action = pick(list(expected)), self.random.random()
            if action < 0.45:
                items = [{"role": "user", "content": self.text()} for _ in range(pick([0, 1, 2, 9]))]
                method, arguments = "add_items", [items]
            elif action < 0.8:
                method, arguments = "get_items", [pick([None, None, -1, 0, 1, 5])]
            else:
                method, arguments = "pop_item" if action < 0.96 else "clear_session", []
            sessions = Session(name, self.client()), expected[name]
            self.assertEqual(*[await getattr(session, method)(*arguments) for session in sessions])
        for session in expected.values():
            session.close()

    async def test_memory(self):
        pick, expected = self.random.choice, ListMemory()
        for _ in range(200):
            memory, action = Memory(self.client()), self.random.random()
            if action < 0.6:
                value, kind = pick(
                    [(self.text(), MemoryMimeType.TEXT), ({"a": [1.5]}, "application/json"), (b"\xff", "x/y")]
                )
                content = MemoryContent(content=value, mime_type=kind, metadata=pick([None, {}, {"by": "ann"}]))
                await asyncio.gather(memory.add(content), expected.add(content))
            elif action < 0.65:
                await asyncio.gather(memory.clear(), expected.clear())
            else:
                self.assertEqual(await memory.query(""), await expected.query(""))

    async def test_long_contents_fill_the_limit(self):
        memory = Memory(self.client(), limit=15)
        for number in range(16):
            await memory.add(MemoryContent(content=f"apple {'word ' * 1_590}{number}", mime_type=MemoryMimeType.TEXT))
        self.assertEqual(len({found.content for found in (await memory.query("apple")).results}), 15)

    async def test_memory_in_a_context(self):
        memory = Memory(self.client(), limit=1)
        for text in ("My dog sleeps in the kitchen. " * 2_000, "I audit invoices"):
            await memory.add(MemoryContent(content=text, mime_type=MemoryMimeType.TEXT))
        context = UnboundedChatCompletionContext([UserMessage(content="Where is the puppy?", source="user")])
        await memory.update_context(context)
        self.assertEqual((await context.get_messages())[-1].content.count("kitchen"), 2_000)


unittest.main()
