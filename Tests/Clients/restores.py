"""Which state a restore takes: the newest that it is given, or the last before a mistake. What it keeps.

    python restores.py EXECUTABLE [TEST...]
"""

import json
import os
import re
import secrets
import shutil
import tempfile
import unittest
from datetime import UTC, datetime
from pathlib import Path

import httpx2
from local_cluster import HTTP, eventually, previous_release
from ports import reserve_base_port
from recovery import RecoveryCase


class RestoreCase(RecoveryCase):
    def admin(self, swarm, directory="swarm"):
        file = "operator.token" if swarm == "main" else f"{swarm}.admin.token"
        return swarm, (self.home / directory / file).read_text().strip()

    def protections(self, directory):
        settings = json.loads((self.home / directory / "node-1/node.json").read_text())
        marks = {"tls": "certificateFile", "encryption": "masterKeyFile", "closed": '"access"', "backups": '"backup"'}
        return {name for name, mark in marks.items() if mark in json.dumps(settings)}

    def count_nodes(self, directory):
        return len(json.loads((self.home / directory / "cluster.json").read_text())["nodes"])

    def status(self, agent, path):
        url = f"{self.apis[0]}/v1/swarms/{agent[0]}{path}"
        return HTTP.get(url, headers={"Authorization": f"Bearer {agent[1]}"}).status_code

    def settled(self, agent, path, node=1):
        def read():
            outcome = self.call(agent, "GET", f"{path}/consensus", node=node)
            return outcome["settled"] and outcome

        return eventually(read, ignoring=(AssertionError, httpx2.HTTPError))

    def ask(self, agent, **fields):
        """Returns the path of a new question, which the agent has answered."""
        body = {"text": "Does this survive?", "minimumAnswers": 1, "deadlineSeconds": 3600} | fields
        path = "/questions/" + self.call(agent, "POST", "/questions?consistency=final", body)["id"]
        self.call(agent, "POST", f"{path}/answers?consistency=final", {"value": "yes"})
        return path


class Newest(RestoreCase):
    def partition_with_a_newer_majority(self):
        """Returns the node that was the Raft leader, and is now cut off with entries that never commit."""
        self.start("3")
        self.agent = self.register("main")
        self.call(self.agent, "PUT", "/kv/mode", {"value": "old"})
        leader = HTTP.get(f"{self.apis[0]}/v1/control").json()["leader"]
        nodes = json.loads((self.home / "swarm/cluster.json").read_text())["nodes"]
        [lagging] = [node["index"] for node in nodes if node["id"] == leader]
        others = [node for node in (1, 2, 3) if node != lagging]
        self.tool(f"cluster partition {others[0]},{others[1]}/{lagging}")
        for number in range(10):
            url = f"{self.apis[lagging - 1]}/v1/kv/never-{number}?timeout=1"
            HTTP.put(url, json={"value": "x"}, headers={"Authorization": f"Bearer {self.agent[1]}"})
        eventually(lambda: self.call(self.agent, "PUT", "/kv/mode", {"value": "new"}, others[0]), 90, AssertionError)
        return others[0], lagging

    def restore_both(self, current, lagging):
        for node in current, lagging:
            self.tool(f"backup create swarm/node-{node} --to from-{node}")
        self.tool("cluster down")
        output = self.start(f"1 --from from-{lagging} --from from-{current}", "new")
        self.assertIn(f"keys and settings are from from-{current}/", output)
        self.assertEqual(self.call(self.agent, "GET", "/kv/mode")["value"], "new")

    def test_a_node_that_is_cut_off_reverts_no_key(self):
        self.restore_both(*self.partition_with_a_newer_majority())

    def test_a_stopped_leader_with_the_longest_log_reverts_no_key(self):
        nodes = self.partition_with_a_newer_majority()
        for node in 1, 2, 3:
            self.tool(f"cluster kill {node}")
        self.restore_both(*nodes)

    def test_keys_from_after_a_reset_of_the_raft_log_win(self):
        self.start("1")
        agent = self.register("main")
        for _ in range(20):
            self.call(agent, "PUT", "/kv/mode", {"value": "old"})
        self.tool("backup create swarm/node-1 --to archives")
        self.tool("cluster down")
        shutil.rmtree(self.home / "swarm/node-1/data/control")
        (self.home / "swarm/node-1/founded").unlink()
        self.start("")
        self.call(agent, "PUT", "/kv/mode", {"value": "new"})
        self.tool("backup create swarm/node-1 --to archives")
        self.tool("cluster down")
        self.start("1 --from archives", "new")
        self.assertEqual(self.call(agent, "GET", "/kv/mode")["value"], "new")

    def test_a_later_incremental_does_not_replace_writes_that_were_never_final(self):
        self.start("2")
        agent = self.register("main")
        self.tool("cluster stop 2")
        for _ in range(3):
            self.call(agent, "POST", "/questions?consistency=local", {"text": "Is this only in one archive?"})
            self.tool("backup create swarm/node-1 --to archives")
        file = min(self.home.glob("archives/*-inc.soar"), key=lambda file: file.stat().st_mtime)
        file.write_bytes(file.read_bytes()[:-40])
        self.assertRegex(self.tool("backup verify archives", 1), f"{file.name}: .* it may hold more")
        file.unlink()
        self.assertIn("follows a missing backup", self.tool("backup verify archives", 1))
        self.tool("backup verify archives --final-only")

    def test_a_corrupt_archive_is_bridged_and_encryption_is_kept(self):
        self.start("2 --encrypt")
        self.encrypt_backups()
        agent = self.register("main")
        paths = []
        for node in 1, 2, 1:
            paths += self.write(agent, "final")
            self.tool(f"backup create swarm/node-{node} --to from-{node}")
        [file] = self.home.glob("from-1/*-full.soar")
        data = bytearray(file.read_bytes())
        data[len(data) // 2] ^= 1
        file.write_bytes(data)
        self.assertIn("damaged, but restorable", self.tool("backup verify from-1 from-2 --secret backup.secret", 1))
        self.tool("cluster down")
        output = self.start("1 --from from-1 --from from-2 --secret backup.secret", "new")
        self.assertRegex(output, f"left out: .*{file.name}: it is corrupt")
        self.assertEqual(self.protections("new"), {"encryption"})
        self.check(agent, paths)

    def test_swarms_that_cannot_come_back_are_named_and_keep_no_other_from_starting(self):
        self.start("4")
        agent = self.create("orders")
        for options in "late", "shared --signed":
            self.tool(f"swarm create {options}")
        for swarm in "main", "orders", "shared":
            self.tool(f"backup create swarm/node-1 --swarm {swarm} --to archives")
        until = datetime.now(UTC).isoformat()
        self.tool("backup create swarm/node-1 --swarm late --to archives")
        self.tool("cluster down")
        self.addCleanup(self.tool, "cluster down --dir new")
        output = self.tool(f"cluster up 1 --dir new --from archives --until {until} --detach", 1)
        self.assertRegex(output, "(?s)node-1 .*missing: the signed swarm shared.*missing: the swarm late")
        self.assertNotIn("404", output)
        self.apis = [node["api"] for node in json.loads((self.home / "new/cluster.json").read_text())["nodes"]]
        self.assertEqual(self.status(agent, "/agents/me"), 200)


class Protection(RestoreCase):
    ALL = frozenset({"tls", "encryption", "closed", "backups"})

    def back_up_secure_node(self):
        """Leaves the archives of a stopped secure node with a memory and an open swarm."""
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        port = reserve_base_port() + 1
        self.tool(f"cluster plan 127.0.0.1 --secure --port {port} --api-port {port}")
        self.addCleanup(self.tool, "cluster down --dir plan")
        self.tool("cluster up --dir plan --detach")
        self.tool("agent register --name ada --save ada.token --dir plan")
        self.tool("memory remember 4711 --token-file ada.token --consistency final --dir plan")
        self.tool("swarm create orders --dir plan")
        self.tool("backup create plan/node-1 --to archives")
        self.tool("cluster down --dir plan")

    def test_every_new_cluster_keeps_tls_encryption_and_closed_access(self):
        self.back_up_secure_node()
        self.tool("cluster plan 127.0.0.1 --from archives --dir planned")
        self.tool("swarm recover main --from plan/node-1 --dir recovered --apply")
        self.tool("swarm recover main 127.0.0.1 --from plan/node-1 --dir replanned --apply")
        self.assertIn("local/ca.crt", self.start("1 --from archives", "local"))
        for directory in "planned", "recovered", "replanned", "local":
            self.assertEqual(self.protections(directory), self.ALL, directory)
        self.assertIn("4711", self.tool("memory list --token-file ada.token --dir local"))
        self.assertIn("orders", self.tool("swarm list --dir local"))
        self.assertIn("--token-file", self.tool(f"agent list --api {self.apis[0]} --ca-file local/ca.crt", 1))
        self.tool("backup create local/node-1 --to again")
        self.tool("backup verify again --secret local/backup.secret")
        self.tool("cluster plan 192.0.2.1 --from archives --dir open --insecure")
        self.assertEqual(self.protections("open"), {"encryption", "backups"})

    def test_a_secure_cluster_that_still_runs_is_not_recovered_or_split(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        port = reserve_base_port() + 1
        self.tool(f"cluster plan 127.0.0.1 127.0.0.2 --secure --port {port} --api-port {port}")
        self.addCleanup(self.tool, "cluster down --dir plan")
        self.tool("cluster up --dir plan --detach")
        self.tool("cluster stop 1 --dir plan")
        for command in "swarm recover main --from plan/node-1 --dir new", "recover plan/node-1 --sole-voter":
            self.assertIn(f"running at https://127.0.0.2:{port}", self.tool(f"{command} --apply", 1))
        self.tool("cluster down --dir plan")
        self.tool("recover plan/node-1 --sole-voter --apply")

    def test_a_swarm_is_refused_at_a_node_with_less_protection(self):
        self.back_up_secure_node()
        self.start("1")
        command = "swarm restore orders --dir swarm/node-1 --from archives --secret plan/backup.secret"
        self.assertRegex(self.tool(command, 1), "lacks: TLS, encryption at rest; .*--insecure")
        self.assertNotIn("orders", self.tool("swarm list"))
        self.tool(f"{command} --insecure")

    def test_hosts_and_validators_are_kept_or_the_restore_is_refused(self):
        self.start("5")
        agent = self.create("orders", "--hosts 1,2,3,4,5")
        self.register("main")
        self.tool("backup create swarm --to archives")
        restore = "swarm restore orders --dir swarm/node-1 --from archives"
        self.tool("swarm terminate orders --force")
        self.assertIn("hosts: 5; validators: 5", self.tool(restore))

        self.tool("swarm terminate orders --force")
        self.tool("cluster stop 5")
        eventually(lambda: re.search("node-5.* (down|left)", self.tool("member list")))
        self.assertRegex(self.tool(restore, 1), "had 5 hosts, and would get only 4; .*--allow-incomplete")
        self.assertNotIn("orders", self.tool("swarm list"))
        self.assertIn("missing: 1 of 5 hosts", self.tool(f"{restore} --allow-incomplete"))
        self.assertEqual(self.status(agent, "/agents/me"), 200)
        self.tool("cluster down")

        plan = "cluster plan 192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4 --from archives --dir planned"
        self.assertIn("list 5 hosts", self.tool(plan, 1))
        self.assertFalse((self.home / "planned").exists())
        self.tool(f"{plan} --allow-incomplete")
        self.tool("swarm recover main --from swarm --dir recovered --apply")
        self.assertEqual(self.count_nodes("recovered"), 5)

    def test_a_missing_swarm_or_memory_gives_status_1(self):
        self.start("1")
        self.write(self.register("main"), "final")
        self.tool("settings backupRecipients none --dir swarm")
        self.tool("backup create swarm/node-1 --to plain --allow-incomplete")
        self.tool(f"settings backupRecipients {self.tool('backup key swarm/backup.secret').strip()} --dir swarm")
        self.create("orders")
        self.tool("backup create swarm/node-1 --swarm main --to main")
        for archives, finding in ("plain", "content of 1 memories"), ("main", "missing: the swarm orders"):
            command = f"cluster plan 127.0.0.1 --from {archives} --dir from-{archives}"
            self.assertIn(finding, self.tool(command, 1))
            self.tool(f"{command}-anyway --allow-incomplete")

    def test_of_two_swarms_with_one_name_none_is_guessed(self):
        self.start("1")
        first = self.create("orders")
        restore = "swarm restore orders --dir swarm/node-1 --from archives"
        for following in restore, restore, "swarm create orders", None:
            self.tool("backup create swarm/node-1 --swarm orders --to archives")
            self.tool("swarm terminate orders --force")
            if following:
                self.tool(following)
        choices = re.findall(r"--until \S+", self.tool(restore, 1))
        self.tool(f"{restore} {choices[1]}")
        self.assertEqual(self.status(first, "/agents/me"), 200)

    @unittest.skipUnless(os.environ.get("PREVIOUS"), "only the previous release writes such archives")
    def test_earlier_archives_keep_their_exit_statuses_and_their_protection(self):
        with previous_release():
            self.start("2 --encrypt")
            self.write(self.register("main"), "final")
            agent = self.create("orders")
            self.tool("backup create swarm --all --to archives")
            self.tool("cluster down")
        self.tool("cluster plan 192.0.2.1 --from archives --dir planned")
        self.assertIn("not restored: the swarms orders", self.start("1 --from archives", "new"))
        self.assertEqual(self.protections("new"), {"encryption"})
        command = "swarm restore orders --dir new/node-1 --from archives"
        self.assertIn("missing: 1 of 2 hosts", self.tool(command))
        self.tool(f"{command} --protect", 1)
        self.assertEqual(self.status(agent, "/agents/me"), 200)


class HiddenAnswers(RestoreCase):
    def expect_counted(self, agent, path, node):
        eventually(
            lambda: self.call(agent, "POST", f"{path}/close?consistency=quorum", {}, node),
            ignoring=(AssertionError, httpx2.HTTPError),
        )
        self.assertEqual(self.settled(agent, path, node)["answersCounted"], 1)
        name = self.call(agent, "GET", "/agents/me", node=node)["id"]
        self.assertEqual(self.call(agent, "GET", f"/agents/{name}/statistics", node=node)["answersCounted"], 1)

    def test_they_count_without_the_first_node_of_a_recovered_cluster(self):
        self.start("4")
        agents = [self.register("main"), self.create("orders")]
        for swarm in "main", "orders":
            self.register(swarm)
        paths = [self.ask(agent, mode="bft") for agent in agents]
        self.tool("cluster down")
        self.tool("swarm recover main --from swarm --dir new --apply")
        self.addCleanup(self.tool, "cluster down --dir new")
        for node in 4, 3, 2:
            self.tool(f"cluster start {node} --dir new")
        self.apis = [node["api"] for node in json.loads((self.home / "new/cluster.json").read_text())["nodes"]]
        for agent, path in zip(agents, paths, strict=True):
            self.expect_counted(agent, path, 2)

    def test_they_count_without_the_host_that_recovered_their_swarm(self):
        self.start("4")
        agent = self.create("orders")
        self.register("orders")
        path = self.ask(agent, mode="bft")
        self.tool("swarm terminate orders --force")
        self.tool("swarm recover orders --from swarm --dir swarm/node-1 --apply")
        self.tool("cluster kill 1")
        self.expect_counted(agent, path, 2)


class Mistakes(RestoreCase):
    def test_questions_that_a_mistyped_retention_deleted_come_back(self):
        self.start("1")
        before = datetime.now(UTC).isoformat()
        agents = [self.register("main"), self.create("orders")]
        paths = [self.ask(agent, closeAfterAnswers=1) for agent in agents]
        for agent, path in zip(agents, paths, strict=True):
            self.settled(agent, path)
        self.tool("backup create swarm --all --to archives")
        mistake = datetime.now(UTC).isoformat()
        for agent in agents:
            self.call(self.admin(agent[0]), "PUT", "/settings/retentionSeconds", {"value": 3, "confirm": True})
        self.create("later")
        for agent, path in zip(agents, paths, strict=True):
            eventually(lambda agent=agent, path=path: self.status(agent, path) == 410)
        self.tool("backup create swarm --all --to archives")

        earliest = json.loads(self.tool("backup list archives -o json"))["archives"][0]["madeAt"]
        self.assertIn(f"earliest, of {earliest}", self.tool(f"backup verify archives --until {before}", 1))
        self.assertIn("later backups left out: 1", self.tool(f"backup verify archives --all --until {mistake}"))
        self.tool("swarm terminate orders --force")
        output = self.tool(f"swarm restore orders --dir swarm/node-1 --from archives --until {mistake}")
        self.assertRegex(output, "(?s)using the backup of .*left out: 1.*erasures after")
        self.check(agents[1], paths[1:])
        self.tool("cluster down")
        output = self.start(f"1 --from archives --until {mistake}", "new")
        self.assertIn("not restored: the swarm later", output)
        for agent, path in zip(agents, paths, strict=True):
            self.check(agent, [path])


class Settings(RestoreCase):
    """`ReloadTests` has every setting and command; this follows a swarm's settings through real files."""

    def test_the_settings_of_an_upgraded_swarm_survive_a_snapshot_and_two_restores(self):
        with previous_release():
            self.start("1")
            self.tool("swarm create orders")
        self.tool("cluster down")
        self.start("")
        admin = self.admin("orders")
        values = {"retentionScope": "all", "keys": "owned", "writesPerMinute": 1000}
        for name, value in values.items():
            request = admin, "PUT", f"/settings/{name}", {"value": value}
            eventually(lambda request=request: self.call(*request), 90, AssertionError)
        for old, new in ("swarm", "second"), ("second", "third"):
            operator = self.admin("main", old)
            snapshots = set(self.home.glob(f"{old}/node-1/data/control/snapshot-*"))
            while set(self.home.glob(f"{old}/node-1/data/control/snapshot-*")) <= snapshots:
                self.call(operator, "PUT", "/kv/filler", {"value": secrets.token_hex(30_000)})
            self.tool(f"cluster down --dir {old}")
            self.start("", old)
            self.tool(f"backup create {old} --all --to archives-{old}")
            self.tool(f"backup verify archives-{old} --all")
            self.tool(f"cluster down --dir {old}")
            self.start(f"1 --from archives-{old}", new)
            self.assertLessEqual(values.items(), self.call(admin, "GET", "/settings")["settings"].items())


if __name__ == "__main__":
    unittest.main()
