"""Missing, truncated, rolled back and overwritten files on real nodes.

    python disks.py EXECUTABLE [TEST...]
"""

import contextlib
import itertools
import os
import random
import shutil
import sqlite3
import subprocess
import unittest
from unittest import mock

from local_cluster import HTTP, PROGRAM, ClusterCase

# The faults that lose acknowledged data, so that the offline checks must report them.
LOSSES = {
    ("control/log-*1", "remove"), ("control/log-*1", "truncate"), ("control/log-*1", "roll back"),
    ("control/hard-state", "remove"), ("main/log.db", "remove"), ("finality/votes/votes-*", "remove"),
    ("finality/votes/votes-*", "truncate"), ("finality/votes/votes-*", "roll back"),
} | {
    (log, fault) for log in ("main/memories/texts.db-wal", "finality/ledger/ledger.db-wal")
    for fault in ("remove", "truncate", "roll back")
}
FILES = [
    "main/log.tail", "main/log.db", "main/log.db-wal", "main/state.db", "main/memories/texts.db-wal", "main.mark",
    "control/log-*1", "control/hard-state", "finality/votes/votes-*", "finality/ledger/ledger.db",
    "finality/ledger/ledger.db-wal",
]


def damage(path, fault, older):
    if fault == "remove":
        path.unlink()
    elif fault == "truncate":
        path.write_bytes(path.read_bytes()[:5000])
    elif fault == "roll back":
        path.write_bytes(older)
    else:
        path.write_bytes(path.read_bytes() + random.Random(1).randbytes(9000))


class DiskCase(ClusterCase):
    def write(self):
        """Writes to every store of node 1, and returns the paths that must stay readable."""
        key = f"/v1/kv/{random.getrandbits(64)}"
        self.send("PUT", key, {"value": "kept"})
        memory = self.send("POST", "/v1/memories?consistency=final", {"text": key})
        question = self.send("POST", "/v1/questions?consistency=final", {"text": "Is this one kept?"})
        return [key, f"/v1/memories/{memory['id']}", f"/v1/questions/{question['id']}"]

    def troubles(self):
        return [trouble["name"] for trouble in HTTP.get(self.apis[0] + "/ready").json().get("troubles", [])]

    def check(self):
        """Returns whether `verify` and `recover` find a fault, about which they must agree."""
        runs = [subprocess.run([PROGRAM, verb, self.node], capture_output=True) for verb in ("verify", "recover")]
        self.assertEqual(runs[0].returncode, runs[1].returncode, runs)
        return runs[0].returncode != 0


class TornTexts(DiskCase):
    def upsert(self):
        memories = [{"key": f"key {number}", "text": random.randbytes(300).hex()} for number in range(20)]
        # At `local`, the cards never wait for the sync of their texts.
        stored = self.send("POST", "/v1/memories/batch?consistency=local", {"memories": memories})["memories"]
        return {entry["id"]: memory["text"] for entry, memory in zip(stored, memories, strict=True)}

    def test_cards_that_outlive_the_commit_of_their_texts_get_them_back(self):
        self.up("1")
        self.tool("cluster kill 1")
        self.tool("cluster start 1", SWARMORACLE_SYNC_DELAY_MICROSECONDS="50000")
        self.upsert()
        log, mark = (self.node / f"data/main/memories/texts.db{suffix}" for suffix in ("-wal", ".mark"))
        tail = self.node / "data/main/log.tail"
        # Right after a flush has zeroed the tail, the next one is five seconds away.
        self.until(lambda: not any(tail.read_bytes()[8192:]))
        self.send("POST", "/v1/questions?consistency=final", {"text": "Is the tail in use again?"})
        old_mark, old_size = mark.read_bytes(), log.stat().st_size
        texts = self.upsert()
        self.tool("cluster kill 1")
        mark.write_bytes(old_mark)
        log.write_bytes(log.read_bytes()[:old_size + 5 * 4120])
        self.tool("cluster start 1")
        self.assertEqual({name: self.send("GET", f"/v1/memories/{name}")["text"] for name in texts}, texts)


class WithPeers(DiskCase):
    def survive(self, pattern, fault):
        data = self.node / "data"
        paths = self.write()
        older = {path: path.read_bytes() for path in data.glob(pattern)}
        paths += self.write()
        self.tool("cluster kill 1")
        for path, content in older.items():
            damage(path, fault, content)
        # So many repairs would count as broken hardware.
        for name in ("main/repairs", "rejoin"):
            (data / name).unlink(missing_ok=True)
        is_reported, before = self.check(), set(data.rglob("*.damaged-*"))
        self.tool("cluster start 1")
        self.until(lambda: not self.troubles() and all(self.send("GET", path) for path in paths))
        if (pattern, fault) in LOSSES or set(data.rglob("*.damaged-*")) - before:
            self.assertTrue(is_reported)

    def survive_all(self, options):
        self.up(options)
        for pattern in FILES:
            for fault in ("remove", "truncate", "roll back", "append garbage"):
                with self.subTest(file=pattern, fault=fault):
                    self.survive(pattern, fault)
        validators = self.send("GET", "/v1/ledger/validators")["validators"]
        self.assertEqual({validator["status"] for validator in validators}, {"active"})

    def test_plaintext(self):
        self.survive_all("4")

    def test_encrypted(self):
        self.survive_all("4 --encrypt")

    def test_lost_ledger_records_are_reported_and_repaired(self):
        # The rise of the protocol version ends the first epoch.
        with mock.patch.dict(os.environ, SWARMORACLE_RULES="9"):
            self.up("4")
        self.tool("cluster down")
        self.tool("cluster up --detach")
        self.until(lambda: self.send("GET", "/v1/ledger/head")["epoch"] > 1)
        ledger = self.node / "data/finality/ledger/ledger.db"
        losses = "epochs WHERE epoch = (SELECT max(epoch) FROM epochs)", "cut", "rows", "executed"
        for loss, repairs_offline in itertools.product(losses, (False, True)):
            paths = self.write()
            self.tool("verify swarm/node-1")
            with contextlib.closing(sqlite3.connect(ledger)) as database, database:
                database.execute(f"DELETE FROM {loss}")
            if loss.startswith("epochs"):
                self.assertIn("finality/ledger: epochs", self.tool("doctor swarm/node-1", status=1))
            self.tool("cluster kill 1")
            self.assertTrue(self.check(), loss)
            # So many repairs would count as broken hardware.
            (self.node / "data/main/repairs").unlink(missing_ok=True)
            if repairs_offline:
                self.tool("recover swarm/node-1 --apply")
            self.tool("cluster start 1")
            self.until(lambda paths=paths: not self.troubles() and all(self.send("GET", path) for path in paths))
        self.tool("verify swarm/node-1")

    def test_a_lost_cut_is_repaired_before_the_first_rows_are_stored(self):
        self.up("4")
        paths = self.write()
        self.tool("cluster kill 1")
        with contextlib.closing(sqlite3.connect(self.node / "data/finality/ledger/ledger.db")) as database, database:
            for table in "cut", "executed":
                database.execute(f"DELETE FROM {table}")
        self.tool("cluster start 1")
        self.assertRegex((self.node / "node.log").read_text(), "cut.*it is missing")
        self.until(lambda: not self.troubles() and all(self.send("GET", path) for path in paths))
        self.tool("verify swarm/node-1")

    def test_a_scrub_restores_lost_result_codes(self):
        self.up("4")
        paths = self.write()
        ledger = self.node / "data/finality/ledger/ledger.db"
        self.tool("cluster kill 1")
        with contextlib.closing(sqlite3.connect(ledger)) as database, database:
            database.execute("DELETE FROM outcomes")
        self.assertTrue(self.check())
        self.tool("cluster start 1")
        self.order(command="scrub")
        self.until(lambda: list((self.node / "data").rglob("ledger.db.damaged-*")))
        self.until(lambda: not self.troubles() and all(self.send("GET", path) for path in paths))
        self.tool("verify swarm/node-1")


class DamagedBundles(DiskCase):
    """A repair keeps the ledger, and drops a damaged bundle and those that follow it."""

    def query(self, file, sql, *values):
        with contextlib.closing(sqlite3.connect(self.node / "data/main" / file)) as database, database:
            return database.execute(sql, values).fetchall()

    def damage_bundle(self, text):
        self.tool("cluster stop 1")
        sql = "UPDATE bundles SET signature = zeroblob(64) WHERE instr(body, ?) RETURNING id"
        self.assertEqual(len(self.query("log.db", sql, text.encode())), 1)
        self.tool("recover swarm/node-1 --apply")
        self.tool("cluster start 1")

    def ask(self, text, **fields):
        body = {"text": text, "minimumAnswers": 1, "deadlineSeconds": 3600} | fields
        return "/v1/questions/" + self.send("POST", "/v1/questions?consistency=final", body)["id"]

    def settle(self, question):
        self.until(lambda: self.send("POST", f"{question}/close", {}))
        self.until(lambda: self.send("GET", f"{question}/consensus")["settled"])
        return self.send("GET", f"{question}/consensus")

    def check_hidden_answer(self):
        """Two validators are too few for an escrow."""
        self.tool(f"agent register --name idle {self.admin} --consistency final --api {self.apis[0]}")
        self.tool(f"agent register --name other {self.admin} --consistency final --api {self.apis[0]}")
        question = self.ask("Is this question damaged?", mode="bft")
        self.send("POST", f"{question}/answers?consistency=final", {"value": "yes"})
        self.damage_bundle("Is this question damaged?")
        self.assertEqual(self.settle(question)["answersCounted"], 1)

    def test_a_hidden_answer_waits_for_its_question_to_return(self):
        self.up("2")
        self.check_hidden_answer()

    def test_a_hidden_answer_survives_the_rejoin_of_a_pruned_node(self):
        self.up("2", historySeconds=1, limits={"snapshotBlocks": 32})
        self.until(lambda: self.ask("Is this history?") and self.query("log.db", "SELECT 1 FROM lane_bases"))
        self.check_hidden_answer()

    def test_a_bundle_that_is_lost_for_good_does_not_keep_an_erased_question(self):
        self.up("1")
        self.ask("Is this question lost?")
        self.damage_bundle("Is this question lost?")
        question = self.ask("Is this question erased?")
        self.settle(question)
        self.until(lambda: self.query("state.db", "SELECT 1 FROM question"))
        self.tool(f"erase question {question.split('/')[-1]} {self.admin} --api {self.apis[0]}")
        self.until(lambda: not self.query("state.db", "SELECT 1 FROM question"))

    def test_a_question_that_only_the_ledger_has_can_be_closed_and_erased(self):
        self.up("1")
        question = self.ask("Is this question lost?", mode="bft")
        self.tool(f"agent register --name idle {self.admin} --consistency final --api {self.apis[0]}")
        self.send("POST", f"{question}/answers?consistency=final", {"value": "yes"})
        self.damage_bundle("Is this question lost?")
        self.assertTrue(self.query("log.db", "SELECT 1 FROM withheld"))
        erase = f"erase question {question.split('/')[-1]} {self.admin} --api {self.apis[0]}"
        self.assertIn("close it first", self.tool(erase, status=1))
        closed = self.send("POST", f"{question}/close", {})
        outcome = self.send("GET", f"{question}/consensus?consistency=final")
        self.assertEqual((closed["settled"], closed["endsAt"]), (True, outcome["endsAt"]))
        self.assertEqual(outcome["answer"], "yes")
        self.tool(erase)
        self.assertEqual(HTTP.get(self.url(f"{question}?consistency=final")).status_code, 410)
        self.assertFalse(self.query("log.db", "SELECT 1 FROM withheld"))


class Alone(DiskCase):
    def test_a_loss_stays_a_condition_until_it_is_acknowledged(self):
        self.up("1")
        for patterns in (["control/log-*1"], ["main/log.tail", "main/log.db-wal"]):
            kept = self.write()
            older = {path: path.read_bytes() for name in patterns for path in (self.node / "data").glob(name)}
            self.write()
            self.tool("cluster kill 1")
            for path, content in older.items():
                damage(path, "roll back", content)
            self.assertTrue(self.check())
            for step in ("start", "stop", "start"):
                self.tool(f"cluster {step} 1")
            self.until(lambda kept=kept: all(self.send("GET", path) for path in kept))
            self.assertIn("data-lost", self.troubles())
            self.tool("node acknowledge-loss --dir swarm/node-1")
            for step in ("stop", "start"):
                self.assertTrue(step == "start" or "data-lost" not in self.troubles())
                self.tool(f"cluster {step} 1")
            self.assertNotIn("data-lost", self.troubles())
            self.until(self.write)

    def lose(self, name, condition, blocks=0):
        self.up("1")
        self.write()
        for _ in range(blocks):
            self.send("POST", "/v1/questions?consistency=final", {"text": "Is this one kept?"})
        self.tool("cluster kill 1")
        self.assertFalse(self.check())
        path = self.node / "data" / name
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.write_bytes(b"")
        self.assertTrue(self.check())
        self.tool("recover swarm/node-1 --apply")
        self.assertFalse(self.check())
        subprocess.run([PROGRAM, "cluster", "start", "1", "--dir", self.node.parent], capture_output=True)
        self.until(lambda: condition in self.troubles())

    def test_lost_texts_are_reported(self):
        self.lose("main/memories/texts.db-wal", "memories-lost")

    def test_lost_keys_are_reported(self):
        self.lose("main/memories/keys.db-wal", "memories-lost")

    def test_a_lost_memory_directory_is_reported(self):
        self.lose("main/memories", "memories-lost")

    def test_lost_blocks_are_reported(self):
        # The vote journal would restore the last few.
        self.lose("finality/ledger/ledger.db-wal", "data-lost", blocks=700)

    def test_a_lost_raft_log_is_reported(self):
        self.lose("control", "data-lost")

    def test_a_signing_marker_outlives_its_swarm(self):
        self.up("1")
        operator = f"--token-file swarm/operator.token --api {self.apis[0]}"
        self.tool(f"swarm create brief --save brief.token {operator}")
        self.tool(f"agent register --swarm brief --name one --save one.token --consistency final "
                  f"--token-file brief.token --api {self.apis[0]}")
        self.tool(f"swarm terminate brief --force {operator}")
        self.until(lambda: list(self.node.glob("data/trash/*")))
        self.tool("cluster stop 1")
        self.assertEqual(len(list(self.node.glob("voted.brief-*"))), 1)


if __name__ == "__main__":
    unittest.main()
