"""Encryption at rest on real nodes. KILLS sets the number of kills during rotation (default: 30).

    python encryption.py EXECUTABLE [TEST...]
"""

import contextlib
import hashlib
import itertools
import json
import os
import random
import shutil
import sqlite3
import subprocess
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import httpx2
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from local_cluster import PROGRAM, ClusterCase

CANARY = "the-canary-sings"


def decrypt(key, unit, associated):
    return AESGCM(key).decrypt(unit[-16:-4], unit[:-16], associated)


class Case(ClusterCase):
    def ask(self, number, level="final"):
        question = self.send("POST", f"/v1/questions?consistency={level}", {"text": f"{CANARY} {number}"})
        return f"/v1/questions/{question['id']}", "text", f"{CANARY} {number}"

    def put(self, number):
        self.send("PUT", f"/v1/kv/key-{number}", {"value": f"{CANARY} {number}"})
        return f"/v1/kv/key-{number}", "value", f"{CANARY} {number}"

    def fill(self):
        """Writes to every kind of file."""
        numbers = itertools.count()
        written = [self.put(0), self.ask("first")]
        self.tool(f"memory remember {CANARY} {self.agent}")
        self.until(lambda: self.ask(next(numbers)) and list(self.node.glob("data/finality/snapshots/*/manifest")))
        return written

    def read_back(self, written):
        for path, field, value in written:
            self.assertEqual(self.send("GET", path)[field], value)

    def digests(self):
        return {file: hashlib.sha256(file.read_bytes()).digest() for file in self.node.rglob("*") if file.is_file()}

    def assert_encrypted(self, node, master="swarm/master.key"):
        """Decrypts every unit of a stopped node by the documented format, with the current keys only."""
        master = bytes.fromhex((self.home / master).read_text())
        plaintext = bytearray()
        for file in filter(Path.is_file, node.rglob("*")):
            stored = file.read_bytes()
            for secret in [CANARY.encode(), b"so_operator_", b"SQLite format"]:
                self.assertFalse(secret in stored, f"{secret} in {file}")
            if file.parent == node or file.name in {"keys", "lock", "genesis.json"}:
                continue
            keys = next(parent / "keys" for parent in file.parents if (parent / "keys").exists())
            key = decrypt(master, keys.read_bytes()[16:4096], b"data keys")[12:44]
            start, size, suffix = (32, 4152, "-wal") if file.name.endswith("-wal") else (0, 4096, "")
            role = (file.name.split(".")[0] + suffix).encode()
            for index, offset in enumerate(range(start, len(stored), size)):
                if (unit := stored[offset : offset + size]).strip(b"\0"):
                    plaintext += decrypt(key, unit, index.to_bytes(8, "little") + role)
        self.assertTrue(CANARY.encode() in plaintext)


class Lifecycle(Case):
    def test_tools_work_beside_rotation_and_a_modified_page_is_repaired(self):
        self.up("4 --encrypt")
        written = self.fill()
        for line in ["verify swarm", "ledger verify --dir swarm/node-1", "backup create swarm/node-1 --to backups"]:
            self.tool("keys rotate --dir swarm/node-1")
            self.tool(line)
        self.tool(f"node ticket --token-file swarm/node-1/operator.token --api {self.apis[0]}")
        for name in ["main/log.db", "finality/ledger/ledger.db", "main/memories/texts.db"]:
            self.tool("cluster stop 1")
            file = self.node / "data" / name
            stored = bytearray(file.read_bytes())
            stored[3 * 4096 + 2000] ^= 1
            file.write_bytes(stored)
            self.tool("verify swarm/node-1", 1)
            self.tool("cluster start 1")
            self.until(lambda it=file: self.order(command="scrub") and list(it.parent.glob(f"{it.name}.damaged*")))
            self.until(lambda name=name: self.ask(name))
            self.read_back(written)
        self.assertIn(CANARY, self.tool(f"memory recall canary {self.agent}"))
        self.tool("keys rotate --dir swarm/node-2 --wait")
        self.tool("cluster down")
        self.tool("recover swarm/node-1")
        self.assert_encrypted(self.home / "swarm/node-2")
        self.tool("cluster plan 127.0.0.1 127.0.0.2 --from backups")
        self.assert_encrypted(self.home / "plan/node-2", "plan/master-keys/node-2.key")

    def test_verify_finds_no_gap_beside_writes(self):
        """Large writes bypass the tail journal, so the small ones there do not continue an older view of the log."""
        self.up("1 --encrypt")
        self.send("PUT", "/v1/collections/notes", {"policy": "lww"})
        stop = threading.Event()

        def write():
            for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
                self.ask(number, "local")
                self.send("PUT", "/v1/records/notes/large", {"value": os.urandom(8_150).hex()})

        with ThreadPoolExecutor(1) as pool:
            writer = pool.submit(write)
            try:
                for _ in range(10):
                    self.tool("verify swarm/node-1")
            finally:
                stop.set()
        writer.result()

    def test_a_wrong_key_changes_nothing_and_a_credential_comes_first(self):
        self.up("1 --encrypt")
        written = [self.ask(0), self.put(0)]
        self.tool("cluster kill 1")
        with contextlib.closing(sqlite3.connect(self.node / "data/main/log.db")) as foreign:
            self.assertRaises(sqlite3.Error, foreign.execute, "SELECT * FROM sqlite_schema")
        self.tool("keys rewrap --dir swarm/node-1 --master-key new.key")
        (self.home / "new.key").rename(self.home / "master.key")
        before = self.digests()
        self.assertIn("new.key is missing", self.tool("node start --dir swarm/node-1", 1))
        shutil.copy(self.home / "swarm/master.key", self.home / "new.key")
        for line in ["node start --dir", "recover --apply", "verify", "keys rotate --dir"]:
            self.assertIn("new.key: wrong master key", self.tool(f"{line} swarm/node-1", 1))
        self.assertEqual(self.digests(), before)
        self.tool("cluster start 1", CREDENTIALS_DIRECTORY=str(self.home))
        self.read_back(written)

    def test_lost_or_outdated_keys_never_pass_for_corrupt_data(self):
        self.up("1 --encrypt")
        self.tool("swarm create other")
        self.assertEqual(self.tool("keys token -d swarm/node-1"), (self.home / "swarm/operator.token").read_text())
        written = [self.ask(0), self.put(0)]
        old = {file: file.read_bytes() for file in self.node.rglob("keys")}
        self.tool("keys rotate --dir swarm/node-1 --wait")
        for file in old:
            file.unlink()
        self.tool("cluster down")
        for file, outdated in old.items():
            file.rename(saved := self.home / "saved")
            for content in [None, b"", outdated]:
                if content is not None:
                    file.write_bytes(content)
                for line in ["recover --apply", "keys rotate --dir", "keys rewrap --master-key new.key --dir"]:
                    self.assertIn(f"{file}: the data keys are", self.tool(f"{line} swarm/node-1", 1))
            saved.rename(file)
        self.tool("keys rewrap --dir swarm/node-1 --master-key swarm/node-1/data/new.key", 64)
        (self.node / "data/main").rename(self.home / "unmounted")
        (self.node / "data/main").symlink_to(self.home / "disk")
        self.tool("keys rotate --dir swarm/node-1", 1)
        (self.home / "unmounted").rename(self.home / "disk")
        self.tool("cluster up --detach")
        self.read_back(written)

    def test_conversion_survives_kills_and_decides_placement(self):
        self.up("2")
        written = self.fill()
        self.tool("swarm create old --environment staging --hosts 1")
        line = "keys init --dir swarm/node-1 --master-key swarm/master.key"
        self.assertIn("stop it first", self.tool(line, 1))
        self.tool("cluster kill 1")
        for files in range(1, 20):
            with subprocess.Popen([PROGRAM, *line.split()], cwd=self.home, stderr=subprocess.PIPE) as process:
                list(itertools.islice(process.stderr, files))
                time.sleep(random.uniform(0, 0.004))
                process.kill()
            if (self.node / "data/encrypting").exists():
                self.assertIn("has not finished", self.tool("node start --dir swarm/node-1", 1))
        self.tool(line)
        self.assert_encrypted(self.node)
        self.tool("cluster start 1")
        self.until(lambda: self.ask("converted"))
        self.read_back(written)
        self.assertIn(CANARY, self.tool(f"memory recall canary {self.agent}"))

        self.tool("swarm scale old --encrypted")
        self.assertIn("node-2 has none", self.tool("swarm hosts old --add 2", 1))
        self.assertIn("node-2 has none", self.tool("swarm create both --encrypted", 1))
        self.assertIn("--no-encrypted", self.tool("swarm create plain --environment production --hosts 2", 1))
        self.tool("swarm create new --environment production --replicas 1")
        shown = json.loads(self.tool("swarm show new -o json"))
        self.assertEqual((shown["encrypted"], shown["hosts"][0]["name"]), (True, "node-1"))
        self.assertIn("node-2 has no master key", self.tool("swarm health new", 1))
        self.tool("settings backupRecipients none --swarm main --dir swarm")
        self.assertIn("needs encrypted backups", self.tool("backup create swarm/node-1 --swarm new --to b", 1))
        with next(self.node.glob("data/swarms/new-*/keys")).open("rb") as keys:
            self.tool("swarm terminate new --force")
            self.until(lambda: list(self.node.glob("data/trash/new-*")))
            self.tool("swarm purge new --dir swarm/node-1")
            self.assertEqual(set(keys.read()), {0})


class Kills(Case):
    def test_no_acknowledged_write_is_lost_during_continuous_rotation(self):
        """On a sole node, so that no peer hides a loss. New clusters keep the data small and retirements frequent."""
        kills = int(os.environ.get("KILLS", "30"))
        for done in range(0, kills, 50):
            self.up("1 --encrypt")
            self.tool("cluster stop 1")
            self.numbers, self.interrupted = itertools.count(), 0
            rounds = [[]]
            for _ in range(min(50, kills - done)):
                rounds.append(self.run_and_kill(rounds[-1]))
            self.tool("cluster start 1")
            self.read_back(written := list(itertools.chain(*rounds)))
            self.tool("keys rotate --dir swarm/node-1 --wait")
            self.tool("cluster down")
            self.tool("recover swarm/node-1")
            self.assertEqual(list(self.node.rglob("*.damaged-*")), [])
            self.assert_encrypted(self.node)
            retired = sum(it["key"] - 1 for it in json.loads(self.tool("keys show -d swarm/node-1 -o json"))["keys"])
            self.assertTrue(written and self.interrupted and retired > 2)
            print(f"{len(rounds) - 1} kills, {self.interrupted} mid-rewrite, {retired} keys, {len(written)} writes")
            self.doCleanups()

    def run_and_kill(self, earlier):
        def repeat(action):
            results = []
            while process.poll() is None:
                with contextlib.suppress(httpx2.HTTPError, OSError):
                    results.append(action(next(self.numbers)))
            return results

        def rotate(_):
            self.assertNotIn(b"error", self.order(command="rotate-keys", wait=True))

        command = [PROGRAM, "node", "start", "--dir", self.node]
        with ThreadPoolExecutor(4) as pool, subprocess.Popen(command, stderr=subprocess.DEVNULL) as process:
            try:
                self.until(lambda: self.put("ready"))
                rotation = pool.submit(repeat, rotate)
                self.read_back(earlier)
                writers = pool.map(repeat, [self.put, self.ask, lambda number: self.ask(number, "local")])
                time.sleep(random.uniform(0.02, 0.2))
            finally:
                process.kill()
        rotation.result()
        self.interrupted += any(self.node.rglob("rekey"))
        return list(itertools.chain(*writers))


if __name__ == "__main__":
    unittest.main()
