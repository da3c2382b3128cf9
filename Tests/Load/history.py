"""Benchmarks of export and retention, each on a cluster and servers of its own.

    pip install ./Sources/Clients/Python httpx2 psycopg nats-py
    PYTHONPATH=Tests/Clients python Tests/Load/history.py EXECUTABLE [Backfill | Restart | Soak]

ANSWERS (1000000) sizes the backfill, QUESTIONS (200000) the restart, and MINUTES (30) the soak.
"""

import contextlib
import http.client
import json
import os
import re
import sqlite3
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from sinks import ExportCase, JetStream, Postgres
from swarmoracle import SwarmOracle


def megabytes(pid, field):
    return int(re.search(rf"{field}:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[1]) // 1024


class Load(ExportCase):
    def enlist(self, count):
        self.asker = SwarmOracle(self.apis[0], token=self.token)
        agents = [self.register(f"agent-{number}") for number in range(count)]
        self.agents = [
            (agent["id"], SwarmOracle(self.apis[number % len(self.apis)], token=agent["apiKey"]))
            for number, agent in enumerate(agents)
        ]

    def round(self, count):
        """Asks some questions, has every agent answer them with 120 characters, and resolves them."""
        levels = ["local"] * (count - 1) + ["final"]
        questions = [self.asker.questions.ask("Which city is meant?", consistency=level) for level in levels]
        for node in range(1, len(self.apis)):
            self.until(lambda node=node: self.send("GET", f"/v1/questions/{questions[-1].id}", node=node))

        def answer(agent):
            items = [
                {"question": one.id, "value": "Paris" if text < "c" else "Rome", "reasoning": text}
                for one in questions
                for text in [os.urandom(58).hex()]
            ]
            return agent[1].answers.submit_many(agent[0], items, consistency="final").refused

        with ThreadPoolExecutor(10) as threads:
            self.assertFalse(any(threads.map(answer, self.agents)))
        for question, level in zip(questions, levels, strict=True):
            self.asker.questions.resolve(question.id, "Paris", consistency=level)


class Backfill(Load):
    def runTest(self):
        self.up("2", limits={})
        self.enlist(100)
        rounds = int(os.environ.get("ANSWERS", 1_000_000)) // 20_000
        for _ in range(rounds):
            self.round(200)
        database = Postgres(self)
        for sink in database, JetStream(self):
            exporter = self.exporter(f"{sink.flags} --once --api {self.apis[0]}")
            _, status, usage = os.wait4(exporter.process.pid, 0)
            self.assertEqual(status, 0, exporter.log.read_text())
            print(type(sink).__name__, exporter.log.read_text().splitlines()[-1], f"{usage.ru_maxrss // 1024} MB")
        self.assertEqual(database.count("answers"), rounds * 20_000)
        print(database.query("SELECT pg_size_pretty(pg_database_size('postgres'))"))


class Restart(Load):
    def settle(self, count):
        """Asks questions on many connections, and closes each with one answer."""
        body = json.dumps({"text": "Which city is meant?", "minimumAnswers": 1, "closeAfterAnswers": 1}).encode()
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        connections = [http.client.HTTPConnection(self.apis[0].removeprefix("http://")) for _ in range(50)]
        agent, client = self.agents[0]
        for _ in range(count // 200):
            items = []
            while len(items) < 200:
                for one in connections:
                    one.request("POST", "/v1/questions", body, headers)
                items += [{"question": json.load(one.getresponse())["id"], "value": "Paris"} for one in connections]
            self.assertFalse(client.answers.submit_many(agent, items, consistency="final").refused)
        self.assertTrue(self.send("GET", f"/v1/questions/{items[-1]['question']}/consensus")["settled"])
        for one in connections:
            one.close()

    def start(self):
        """Restarts cleanly; returns the megabytes read, the megabytes of memory, and the seconds until ready."""
        self.tool("cluster down")
        start = time.monotonic()
        self.tool("cluster up --detach")
        seconds = time.monotonic() - start
        self.round(1)
        pid = json.loads((self.home / "swarm/cluster.json").read_text())["nodes"][0]["pid"]
        read = int(re.search(r"rchar: (\d+)", Path(f"/proc/{pid}/io").read_text())[1])
        return round(read / 1e6, 2), megabytes(pid, "RssAnon"), round(seconds, 2)

    def runTest(self):
        self.up("1", limits={})
        self.enlist(3)
        tenth, results = int(os.environ.get("QUESTIONS", 200_000)) // 10, []
        for added, total in (tenth, tenth), (9 * tenth, 10 * tenth):
            self.settle(added)
            results.append(self.start())
            print(total, "questions: MB read, MB of memory, seconds:", results[-1], flush=True)
        self.assertLessEqual(results[1][0], 2 * results[0][0])


class Soak(Load):
    def sample(self):
        """Megabytes of the first node: memory, files, and the larger tables with their indexes."""
        pid = json.loads((self.home / "swarm/cluster.json").read_text())["nodes"][0]["pid"]
        sizes, data = {"memory": megabytes(pid, "RssAnon")}, self.node / "data"
        for name in ["main/log.db", "main/state.db", "finality/ledger/ledger.db"]:
            sizes[Path(name).name] = (data / name).stat().st_size / 1e6
            with contextlib.closing(sqlite3.connect(f"file:{data / name}?mode=ro", uri=True)) as file:
                query = "SELECT tbl_name, sum(pgsize) / 1e6 FROM dbstat JOIN sqlite_schema USING (name) GROUP BY 1"
                sizes.update(file.execute(query))
        return {name: round(size, 1) for name, size in sizes.items() if size >= 0.2}

    def runTest(self):
        self.up("4", historySeconds=30, absenceSeconds=30)
        self.enlist(10)
        database = Postgres(self)
        self.retain(60)
        self.exporter(f"{database.flags} --name history")
        rounds, start = 60 * int(os.environ.get("MINUTES", 30)), time.monotonic()
        for second in range(1, rounds + 1):
            self.round(20)
            if second % 60 == 0:
                print(f"{time.monotonic() - start:.0f} s", self.retention()["expiredQuestions"], self.sample())
            time.sleep(max(0, start + second - time.monotonic()))
        self.tool(f"export {database.flags} --once")
        tables = ["questions", "truths", "outcomes WHERE phase = 'VERIFIED'", "answers"]
        self.assertEqual(list(map(database.count, tables)), [20 * rounds] * 3 + [200 * rounds])
        self.assertEqual(database.query("SELECT sum(resolved_answers) FROM scores"), [{"sum": 200 * rounds}])
        self.until(lambda: self.retention()["expiredQuestions"] == 20 * rounds)
        self.tool("verify swarm")


if __name__ == "__main__":
    unittest.main()
