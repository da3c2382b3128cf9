"""Write-behind, texts stored once, incremental snapshots and proofs on real nodes.

    python write_path.py EXECUTABLE [TEST...]
"""

import contextlib
import json
import re
import shutil
import sqlite3
import unittest

from local_cluster import HTTP, ClusterCase


class Case(ClusterCase):
    def metric(self, name):
        return int(re.search(rf"^swarmoracle_{name} (\d+)", HTTP.get(self.apis[0] + "/metrics").text, re.M)[1])

    def ask(self, level="final", node=0):
        body = {"text": "Which city is meant? " * 20, "minimumAnswers": 1}
        return self.send("POST", f"/v1/questions?consistency={level}", body, node)

    def answer(self, question, text, level, node):
        body = {"value": "Paris", "reasoning": text}
        return self.send("POST", f"/v1/questions/{question}/answers?consistency={level}", body, node)

    def proof(self, path, node):
        proof = json.dumps(self.send("GET", f"/v1/proofs/{path}", node=node))
        (self.home / "proof.json").write_text(proof)
        self.tool("verify-proof proof.json --genesis swarm/node-2/genesis.json")
        return proof

    def snapshot(self):
        before = self.metric("snapshots_written_total")
        self.until(lambda: self.ask() and self.metric("snapshots_written_total") > before)

    def replace_disk(self, node):
        self.tool(f"cluster stop {node}")
        shutil.rmtree(self.home / f"swarm/node-{node}/data")
        self.tool(f"cluster start {node}")
        self.until(lambda: self.ask(node=node - 1))


class NewLanes(Case):
    def height(self):
        return self.send("GET", "/v1/ledger/head")["finalized"]["height"]

    def test_the_replay_of_salvaged_bundles_is_neither_a_failure_nor_a_loss(self):
        self.up("3", limits={"snapshotBlocks": 128}, historySeconds=1, absenceSeconds=1)
        while self.metric("snapshots_written_total") < 2:
            self.ask()
        # The ledger reaches the next snapshot before the live tables have replayed these answers.
        while self.height() < 3 * 128 - 4:
            question = self.ask("local")["id"]
            self.answer(question, "It is on the Seine.", "local", 0)
        self.ask()
        self.tool("cluster down")
        for node in range(1, 4):
            self.tool(f"recover swarm/node-{node} --new-lane --apply")
        self.tool("cluster up --detach")
        self.until(lambda: self.ask() and self.height() > 3 * 128 + 20)
        log = self.node / "node.log"
        self.until(lambda: "restored all salvaged bundles" in log.read_text())
        self.assertEqual(self.metric("snapshots_failed_total"), 0)
        self.assertNotIn("data-lost", log.read_text())
        [answer] = self.send("GET", f"/v1/questions/{question}/answers")["answers"]
        self.assertEqual(answer["reasoning"], "It is on the Seine.")


class WritePath(Case):
    def setUp(self):
        self.up("4", limits={"snapshotBlocks": 32, "cachedQuestions": 0}, historySeconds=1, absenceSeconds=1)

    def test_a_proof_covers_the_final_write_before_it(self):
        for number in range(12):
            node = number % 4
            self.assertIn("Which city", self.proof(f"row/question/{self.ask(node=node)['id']}", node))
            self.proof(f"operation/{self.ask(node=node)['operations'][0]}", node)
        question = self.ask()["id"]
        for node in range(1, 5):
            self.tool(f"cluster kill {node}")
        self.tool("cluster up --detach")
        self.assertIn("Which city", self.proof(f"row/question/{question}", 0))

    def test_an_unloaded_question_reads_the_same_and_takes_its_ground_truth(self):
        question = self.ask()["id"]
        path = f"/v1/questions/{question}"
        self.answer(question, "It is on the Seine.", "final", 0)
        self.send("POST", f"{path}/close?consistency=final", {})
        self.until(lambda: self.send("GET", path)["settled"])

        def read():
            lists = [self.send("GET", f"{path}/answers")["answers"], self.send("GET", "/v1/questions")["questions"]]
            lists.append(self.send("GET", f"{path}/explanation")["decidedHeight"])
            return [self.send("GET", path), self.send("GET", f"{path}/consensus")["groups"], *lists]

        before = read()
        self.until(lambda: self.metric("questions_loaded") == 0)
        self.assertEqual(read(), before)
        self.tool("cluster kill 1")
        self.tool("cluster start 1")
        self.until(lambda: read() == before)
        self.send("POST", f"{path}/resolve?consistency=final", {"value": "Paris"})
        self.until(lambda: self.metric("questions_loaded") == 0)
        for level in ["", "?consistency=final"]:
            self.assertEqual(self.send("GET", path + level)["phase"], "VERIFIED")
        self.tool("verify swarm")

    def test_a_ground_truth_scores_the_live_answers_whether_or_not_the_packs_have_them(self):
        asker, register = self.token, "/v1/agents/register?consistency=final"
        agents = [self.send("POST", register, {"name": f"agent-{number}"}) for number in range(16)]
        paths = [f"/v1/questions/{self.ask(node=3)['id']}" for _ in range(2)]
        self.until(lambda: self.send("GET", paths[1]))
        self.tool("cluster partition 1,2,3/4")
        self.token = agents[0]["apiKey"]
        displacing = {"value": "Lyon", "reasoning": "It displaces a packed one."}
        self.send("POST", f"{paths[1]}/answers?consistency=local", displacing, 3)
        for agent in agents:
            self.token = agent["apiKey"]
            for path in paths:
                self.send("POST", f"{path}/answers?consistency=final", {"value": "Paris", "reasoning": "The Seine."})
        self.tool("cluster heal")
        self.token = asker
        self.until(lambda: self.send("POST", f"{paths[0]}/close?consistency=final", {}, 3))
        self.send("POST", f"{paths[1]}/close?consistency=final", {})
        self.until(lambda: self.metric("questions_loaded") == 0)
        for path in paths:
            self.send("POST", f"{path}/resolve?consistency=final", {"value": "Paris"})
        self.tool("verify swarm")
        self.tool("cluster stop 1")
        with contextlib.closing(sqlite3.connect(f"file:{self.node}/data/main/state.db?mode=ro", uri=True)) as rows:
            scores = rows.execute("SELECT correct, count(*) FROM score WHERE resolved_answers = 2 GROUP BY 1")
            # The ledger has refused the displacing answer, and given the live row the accepted one.
            self.assertEqual(dict(scores), {2: 16})
        self.assertNotIn("corrupt", (self.node / "node.log").read_text())

    def test_choices_recur_after_their_question_is_unloaded(self):
        for _ in range(2):
            question = self.send("POST", "/v1/questions", {"text": "Which colour?", "choices": ["red", "blue"]})["id"]
            self.send("POST", f"/v1/questions/{question}/resolve?consistency=final", {"value": "red"})
            self.until(lambda: self.metric("questions_loaded") == 0)
        with contextlib.closing(sqlite3.connect(f"file:{self.node}/data/main/state.db?mode=ro", uri=True)) as rows:
            self.assertEqual(rows.execute("SELECT count(*) FROM choice_list").fetchone(), (1,))

    def test_a_displaced_final_answer_survives_pruning_snapshots_and_repairs(self):
        question = self.ask()["id"]
        self.until(lambda: self.send("GET", f"/v1/questions/{question}", node=3))
        self.tool("cluster partition 1,2,3/4")
        self.answer(question, "stamped first and executed last", "local", 3)
        text = "stamped last and executed first"
        row = f"row/answer/{question}/{self.answer(question, text, 'final', 0)['agent']}"
        self.tool("cluster heal")
        self.until(lambda: self.ask(node=3))
        for node in range(4):
            self.assertIn(text, self.proof(row, node))
        for _ in range(3):
            self.snapshot()
        self.until(lambda: self.ask() and self.metric("bundles_pruned_total"))
        self.tool("cluster stop 1")
        self.assertFalse(text.encode() in (self.node / "data/finality/ledger/ledger.db").read_bytes())
        (self.node / "data/main/state.db").write_bytes(b"damaged" * 1000)
        self.tool("cluster start 1")
        self.snapshot()
        self.replace_disk(2)
        for node in range(4):
            self.assertIn(text, self.proof(row, node))
        self.tool("backup create swarm/node-1 --to backups")
        self.tool("verify swarm")

    def test_a_snapshot_writes_changed_rows_and_replaces_a_corrupt_base(self):
        for _ in range(1500):
            self.ask("local")
        self.snapshot()
        self.snapshot()
        before = self.metric("snapshot_rows_written_total")
        self.snapshot()
        self.assertLess(self.metric("snapshot_rows_written_total") - before, 500)
        newest = self.node / f"data/finality/snapshots/{self.metric('snapshot_height')}"
        with max(newest.glob("layer.*"), key=lambda file: file.stat().st_size).open("r+b") as layer:
            layer.seek(layer.read().index(b"Which city"))
            layer.write(b"X")
        self.order(command="scrub")
        self.until(lambda: "a snapshot is corrupt" in (self.node / "node.log").read_text())
        self.snapshot()
        self.assertGreater(self.metric("snapshot_rows_written_total") - before, 6000)
        self.tool("backup create swarm/node-1 --to backups")


if __name__ == "__main__":
    unittest.main()
