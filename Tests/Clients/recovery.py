"""Backups, restores and recoveries of swarms that have lost nodes for good.

    python recovery.py EXECUTABLE [TEST...]
"""

import hashlib
import json
import shutil
import subprocess
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import httpx2
from local_cluster import HTTP, PROGRAM, ClusterCase, eventually, node_settings
from ports import reserve_base_port
from swarmoracle import SwarmOracle


class RecoveryCase(ClusterCase):
    def start(self, options, directory="swarm"):
        if not hasattr(self, "home"):
            self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        if not (self.home / directory / "cluster.json").exists():
            options += f" --base-port {reserve_base_port()}"
        output = self.tool(f"cluster up {options} --dir {directory} --detach")
        self.addCleanup(self.tool, f"cluster down --dir {directory}")
        self.apis = [node["api"] for node in json.loads((self.home / directory / "cluster.json").read_text())["nodes"]]
        return output

    def create(self, name, options=""):
        self.tool(f"swarm create {name} {options}")
        return self.register(name)

    def register(self, swarm):
        """Returns an agent, as a swarm and a token."""
        file = "operator.token" if swarm == "main" else f"{swarm}.admin.token"
        admin = swarm, (self.home / "swarm" / file).read_text().strip()
        return swarm, self.call(admin, "POST", "/agents/register?consistency=final", {"name": "worker"})["apiKey"]

    def call(self, agent, method, path, body=None, node=1):
        url = f"{self.apis[node - 1]}/v1/swarms/{agent[0]}{path}"
        response = HTTP.request(method, url, json=body, headers={"Authorization": f"Bearer {agent[1]}"})
        self.assertTrue(response.is_success, f"{path}: {response.text}")
        return response.json()

    def write(self, agent, level, node=1):
        """Writes a question and a memory, and returns their paths."""
        body = {"text": "Does this survive?"}
        return [
            f"/{kind}/" + self.call(agent, "POST", f"/{kind}?consistency={level}&timeout=30000", body, node)["id"]
            for kind in ("questions", "memories")
        ]

    def check(self, agent, paths):
        for path in paths:
            read = eventually(lambda path=path: self.call(agent, "GET", path), 20, AssertionError)
            self.assertEqual(read["text"], "Does this survive?")

    def protection(self, swarm, node=1):
        swarms = HTTP.get(f"{self.apis[node - 1]}/v1/status").json()["protection"]
        return next(one for one in swarms if one["swarm"] == swarm)

    def peer(self, sender, receiver):
        """Peers two swarms, and leaves a message in the queue."""
        self.tool(f"swarm peer {sender[0]} {receiver[0]} --send notify")
        self.tool(f"swarm peer {receiver[0]} {sender[0]} --accept notify")
        return self.call(sender, "POST", "/outbox", {"to": receiver[0], "kind": "notify", "body": {"n": 1}})["id"]

    def claim(self, agent):
        messages = self.call(agent, "POST", "/inbox/claim", {"limit": 100})["messages"]
        return [message["id"] for message in messages if "n" in message["body"]]

    def encrypt_backups(self):
        recipient = self.tool("backup key backup.secret").strip()
        self.tool(f"settings backupRecipients {recipient} --api {self.apis[0]} --token-file swarm/operator.token")

    def digests(self, pattern):
        files = [file for file in self.home.glob(pattern) if file.is_file()]
        self.assertTrue(files)
        return {file: hashlib.sha256(file.read_bytes()).digest() for file in files}


class Survivors(RecoveryCase):
    def test_main_is_merged_from_two_crashed_nodes_that_stay_unchanged(self):
        self.start("4 --encrypt")
        agents = [self.register("main"), self.create("orders")]
        paths = [self.write(agent, "final") for agent in agents]
        self.tool("cluster partition 1/2/3,4")
        for agent, written in zip(agents, paths, strict=True):
            written += self.write(agent, "local", 1) + self.write(agent, "local", 2)
        command = "swarm recover main --from swarm/node-1 --from swarm/node-2 --dir new"
        self.assertIn("still running", self.tool(f"{command} --apply", 1))
        for node in range(1, 5):
            self.tool(f"cluster kill {node}")
        before = self.digests("swarm/**/*")
        self.assertIn("3 memories", self.tool(command, 1))
        self.assertFalse((self.home / "new").exists())
        self.tool(f"{command} --apply")
        self.assertEqual(self.digests("swarm/**/*"), before)
        self.start("", "new")
        with SwarmOracle(self.apis[0]) as client, client.events("ledger", after="h1000", seconds=30) as stream:
            self.assertEqual(next(stream).type, "reset")
        for agent, written in zip(agents, paths, strict=True):
            self.check(agent, written)
            self.write(agent, "final")

    def test_a_restored_cluster_that_never_had_a_quorum_is_recovered_again(self):
        self.start("1")
        agent = self.register("main")
        paths = self.write(agent, "final")
        self.tool("cluster down")
        self.tool("swarm recover main --from swarm --dir new --nodes 4 --encrypt --apply")
        self.addCleanup(self.tool, "cluster down --dir new")
        self.tool("cluster start 1 --dir new")
        self.apis = [json.loads((self.home / "new/cluster.json").read_text())["nodes"][0]["api"]]
        body = {"text": "Does this survive?"}
        paths.append("/questions/" + self.call(agent, "POST", "/questions?consistency=local", body)["id"])
        self.tool("cluster down --dir new")
        # The stopped node may be no replica of the memory.
        self.tool("backup create new/node-1 --to archives --allow-incomplete")
        report = json.loads(self.tool("backup verify archives --allow-incomplete -o json"))
        self.assertGreater(report["pendingOperations"], 0)
        self.tool("swarm recover main --from new --dir again --apply")
        self.start("", "again")
        self.check(agent, paths)

    def test_a_debate_continues_and_an_expired_question_stays_gone(self):
        self.start("3")
        agents = [self.register("main") for _ in range(2)]
        self.tool(f"settings retentionSeconds 1 --yes --api {self.apis[0]} --token-file swarm/operator.token")
        paths = []
        for values in ("yes", "yes"), ("yes", "no"):
            body = {"text": "Is it so?", "rounds": 1, "closeAfterAnswers": 2, "minimumAnswers": 2}
            paths.append("/questions/" + self.call(agents[0], "POST", "/questions?consistency=final", body)["id"])
            for agent, value in zip(agents, values, strict=True):
                self.call(agent, "POST", f"{paths[-1]}/answers?consistency=final", {"value": value})
        expired, debated = paths
        eventually(lambda: HTTP.get(f"{self.apis[0]}/v1{expired}").status_code == 410)
        eventually(lambda: self.call(agents[0], "GET", f"{debated}/consensus")["phase"] == "DEBATING")
        self.tool("cluster kill 3")
        for agent in agents:
            self.call(agent, "POST", f"{debated}/revisions?consistency=quorum", {"value": "no"})
        self.tool("cluster down")
        self.tool("swarm recover main --from swarm/node-1 --dir new --nodes 1 --apply")
        self.start("", "new")
        self.assertEqual(HTTP.get(f"{self.apis[0]}/v1{expired}").status_code, 410)
        [first] = self.call(agents[0], "GET", f"{debated}/rounds")["rounds"]
        self.assertEqual([item["value"] for item in first["revisions"]], ["no", "no"])

    def test_a_stalled_swarm_returns_from_the_trash_with_its_protection(self):
        self.start("4")
        agent = self.create("orders", "--environment staging --hosts 1,2,3")
        other = self.register("orders")
        message = self.peer(self.create("feed", "--environment testing --hosts 1"), agent)
        client = self.enterContext(SwarmOracle(self.apis[0], token=agent[1], swarm="orders"))
        client.questions.ask("Is this before the loss?", consistency="final")
        stream = self.enterContext(client.events("questions", after="0", seconds=120))
        next(stream)
        resets = self.enterContext(ThreadPoolExecutor()).submit(any, (event.type == "reset" for event in stream))
        self.tool("cluster kill 3")
        paths = self.write(agent, "quorum")
        eventually(lambda: self.protection("orders")["problems"])
        questions = []
        for mode in ("hybrid", "bft"):
            body = {"text": "Is it on time?", "mode": mode, "deadlineSeconds": 5, "minimumAnswers": 2}
            questions.append("/questions/" + self.call(agent, "POST", "/questions?consistency=quorum", body)["id"])
            for node, caller in enumerate([agent, other], 1):
                self.call(caller, "POST", f"{questions[-1]}/answers?consistency=quorum", {"value": "yes"}, node)
        deadline = time.monotonic() + 6
        self.assertIn("swarm recover", self.tool("doctor swarm/node-1 --quick", 1))
        eventually(lambda: time.monotonic() > deadline)
        self.call(agent, "PUT", "/kv/last", {"value": "kept"})
        command = "swarm recover orders --from swarm/node-1 --from swarm/node-2 --dir swarm/node-2 --apply"
        self.assertIn("terminate", self.tool(command, 1))
        self.tool("swarm terminate orders --force")
        self.assertIn("still waiting", self.tool(f"{command} --timeout 0", 1))
        self.assertIn("hosts: 3; validators: 3", self.tool(command))
        self.check(agent, paths)
        self.assertEqual(self.call(agent, "GET", "/kv/last")["value"], "kept")
        self.assertEqual(self.claim(agent), [message])
        client.questions.ask("Does the client carry on?", consistency="final")
        self.assertTrue(resets.result())
        for path in questions:
            eventually(lambda path=path: self.call(agent, "GET", f"{path}/consensus")["settled"])
            self.assertEqual(self.call(agent, "GET", f"{path}/consensus")["phase"], "CONSENSUS")

    def test_a_reset_raft_log_leaves_an_orphan_that_can_be_recovered(self):
        self.start("1")
        agent = self.create("orders")
        paths = self.write(agent, "final")
        self.call(agent, "PUT", "/kv/last", {"value": "kept"})
        self.tool("cluster stop 1")
        shutil.rmtree(self.home / "swarm/node-1/data/control")
        (self.home / "swarm/node-1/founded").unlink()
        self.tool("cluster up --detach")
        self.assertIn("swarm recover", self.tool("doctor swarm/node-1 --quick", 1))
        report = self.tool("swarm recover orders --from swarm --dir swarm/node-1 --apply")
        self.assertIn("swarm purge orders --orphaned", report)
        self.assertIn(": 1", self.tool("swarm purge orders --orphaned --dir swarm/node-1"))
        self.assertIn("no orphaned files", self.tool("swarm purge orders --orphaned --dir swarm/node-1", 1))
        self.check(agent, paths)
        self.assertEqual(self.call(agent, "GET", "/kv/last")["value"], "kept")

    def test_a_survivor_that_turns_up_late_is_not_ignored(self):
        self.start("3")
        agent = self.create("orders")
        self.write(agent, "final", 3)
        self.tool("cluster partition 1,2/3")
        self.write(agent, "local", 3)
        self.tool("cluster kill 3")
        eventually(lambda: self.tool("swarm terminate orders --force"), ignoring=AssertionError)
        self.tool("swarm recover orders --from swarm/node-1 --dir swarm/node-1 --apply --timeout 0 --allow-incomplete")
        self.tool("swarm terminate orders --force")
        self.assertIn("different writes", self.tool("swarm recover orders --from swarm --dir swarm/node-1 --apply", 1))

    def test_a_peer_is_recognized_after_several_recoveries(self):
        self.start("1")
        agent = self.create("orders")
        message = self.peer(self.create("feed"), agent)
        self.tool("swarm terminate orders --force")
        for _ in range(2):
            self.tool("swarm terminate feed --force")
            self.tool("swarm recover feed --from swarm --dir swarm/node-1 --apply")
        self.tool("swarm recover orders --from swarm --dir swarm/node-1 --apply")
        self.assertEqual(self.claim(agent), [message])

    def test_three_of_four_hosts_are_evicted_without_changing_validators(self):
        self.start("4")
        agent = self.create("orders")
        self.tool("cluster down")
        self.tool("recover swarm/node-1 --sole-voter --apply")
        self.tool("cluster start 1")
        self.tool("swarm hosts orders --remove 2,3,4 --force --timeout 60s")
        self.write(agent, "quorum")
        state = self.protection("orders")
        self.assertEqual((state["hosts"], state["intendedHosts"], state["validators"]), (1, 4, 4))


class Backups(RecoveryCase):
    def test_a_cluster_returns_from_one_flat_directory(self):
        self.start("4")
        self.encrypt_backups()
        agent = self.create("orders", "--hosts 2,3,4")
        receiver = self.create("audit")
        self.tool("swarm create empty --hosts 2")
        message = self.peer(agent, receiver)
        self.tool("cluster kill 4")
        paths = []
        for _ in range(2):
            paths += self.write(agent, "quorum", 2)
            self.tool("backup create swarm --all --to archives")
        self.assertIn("missing: the swarm orders", self.tool("backup create swarm/node-1 --to partial", 1))
        self.tool("backup create swarm/node-1 --to partial --allow-incomplete")
        self.assertIn("main at ", self.tool("backup create swarm --to whole", SWARMORACLE_SWARM="orders"))
        self.tool("backup create swarm --swarm orders --to single")
        self.assertEqual({file.name.split("-")[0] for file in (self.home / "single").rglob("*.soar")}, {"orders"})
        self.assertIn("orders: missing", self.tool("backup verify partial --secret backup.secret", 1))
        self.tool("backup verify partial --secret backup.secret --allow-incomplete")
        verify = "backup verify archives --all --secret backup.secret -o json"
        self.assertGreaterEqual(json.loads(self.tool(verify))["swarms"]["orders"]["pendingOperations"], 4)
        self.assertEqual(json.loads(self.tool(f"{verify} --final-only"))["swarms"]["orders"]["pendingOperations"], 0)
        self.tool("cluster down")
        self.start("4 --from archives --secret backup.secret", "new")
        self.check(agent, paths)
        self.assertEqual(self.claim(receiver), [message])
        self.tool("swarm hosts empty --add 1,2 --dir new --timeout 60s")
        eventually(lambda: [self.protection(name)["validators"] for name in ("orders", "audit")] == [3, 4])
        eventually(lambda: self.tool("backup create new --all --to again"), ignoring=AssertionError)

    def test_the_newer_backup_decides_a_peering(self):
        self.start("1")
        sender = self.create("feed")
        self.peer(sender, self.create("orders"))
        self.tool("backup create swarm --all --to archives")
        self.tool("swarm peer orders feed --remove")
        self.tool("backup create swarm/node-1 --swarm orders --to archives")
        self.tool("cluster down")
        self.start("1 --from archives", "new")
        eventually(lambda: self.call(sender, "GET", "/agents/me"), ignoring=AssertionError)
        with self.assertRaisesRegex(AssertionError, "isolation"):
            self.call(sender, "POST", "/outbox", {"to": "orders", "kind": "notify", "body": {}})

    def test_a_copy_has_all_hosts_and_paused_webhooks(self):
        self.start("2")
        agent = self.create("orders")
        room = "question:" + self.write(agent, "final")[0].split("/")[-1]
        hook = self.call(agent, "POST", "/webhooks", {"url": "https://receiver.invalid/", "rooms": [room]})["id"]
        self.tool("backup create swarm --all --to archives")
        output = self.tool("swarm restore copy --source orders --allow-copy --dir swarm/node-1 --from archives")
        self.assertIn("hosts: 2; validators: 2", output)
        self.assertEqual(self.call(("copy", agent[1]), "GET", f"/webhooks/{hook}")["state"], "paused")
        self.assertEqual(self.call(("copy", agent[1]), "POST", f"/webhooks/{hook}/resend")["state"], "delivering")


class BackupKeys(RecoveryCase):
    def recipients(self, directory="swarm"):
        return json.loads(self.tool(f"settings --dir {directory} -o json"))["settings"]["backupRecipients"]

    def schedule(self, **settings):
        with node_settings(self.home / "swarm/node-1") as stored:
            stored |= {"backup": {"directory": "backups", "everySeconds": 1, "keepRemovedSwarms": False}} | settings
        self.tool("cluster stop 1")
        self.tool("cluster start 1")

    def conditions(self):
        return str(HTTP.get(f"{self.apis[0]}/v1/status").json()["troubles"])

    def test_a_local_cluster_returns_with_no_option_after_its_directory_is_deleted(self):
        self.start("1")
        recipient = self.tool("backup key swarm/backup.secret").strip()
        self.assertEqual(self.recipients(), [recipient])
        agents = self.register("main"), self.create("orders")
        paths = [self.write(agent, "final") for agent in agents]
        self.tool("backup create swarm/node-1 --to archives")
        self.tool("cluster down")
        shutil.rmtree(self.home / "swarm")
        elsewhere = {"XDG_CONFIG_HOME": str(self.home / "elsewhere")}
        self.assertIn("backup.secret", self.tool("backup verify archives", 1, **elsewhere))
        self.start("1 --from archives")
        for agent, written in zip(agents, paths, strict=True):
            self.check(agent, written)
        self.assertEqual(self.recipients(), [recipient])
        self.tool("backup create swarm --to again", **elsewhere)
        report = json.loads(self.tool("backup verify again -o json", **elsewhere))
        self.assertEqual((report["memories"], report["swarms"]["orders"]["memories"]), (1, 1))

    def test_a_replaced_key_stays_replaced_after_a_restart(self):
        self.start("1")
        self.write(self.register("main"), "final")
        self.encrypt_backups()
        self.tool("cluster stop 1")
        self.tool("cluster start 1")
        self.tool("backup create swarm --to archives")
        self.assertIn("other recipients", self.tool("backup verify archives --secret swarm/backup.secret", 1))
        self.tool("backup verify archives --secret backup.secret")

    def test_a_schedule_without_a_key_saves_the_rest_and_says_how_to_make_one(self):
        self.start("1")
        self.tool("settings backupRecipients none --dir swarm")
        agent = self.register("main")
        self.tool("backup create swarm --to before")
        self.tool("backup verify before")
        self.write(agent, "final")
        self.schedule()
        eventually(lambda: "backup-incomplete" in self.conditions())
        self.assertIn("settings backupRecipients", self.conditions())
        self.assertIn("no backup key", self.tool("doctor swarm", 1))
        self.assertIn("1 memories is not in this backup", self.tool("backup verify swarm/node-1/backups", 1))
        self.encrypt_backups()
        eventually(lambda: self.tool("backup verify swarm/node-1/backups --secret backup.secret"), 20, AssertionError)
        eventually(lambda: "backup-incomplete" not in self.conditions())

    def test_an_encrypted_node_writes_no_plain_archive(self):
        self.start("1 --encrypt")
        self.tool("settings backupRecipients none --dir swarm")
        self.schedule()
        eventually(lambda: "backup-incomplete" in self.conditions())
        self.assertIn("backup key", self.tool("backup create swarm --to archives --allow-incomplete", 1))
        self.tool("cluster down")
        self.assertIn("backup key", self.tool("backup create swarm/node-1 --to archives --allow-incomplete", 1))
        self.assertEqual(list(self.home.rglob("*.soar*")), [])

    def test_an_invited_node_has_the_key_and_the_schedule(self):
        self.start("1")
        self.schedule()
        self.write(self.register("main"), "final")
        self.tool("member add 127.0.0.1 --to second.invitation")
        self.tool("node join second.invitation --dir swarm/node-2 --no-start")
        with node_settings(self.home / "swarm/node-2") as settings:
            settings["backup"]["everySeconds"] = 1
        command = [PROGRAM, "node", "start", "--dir", self.home / "swarm/node-2"]
        node = subprocess.Popen(command, stderr=subprocess.DEVNULL)
        self.addCleanup(node.wait)
        self.addCleanup(node.terminate)
        verify = "backup verify swarm/node-2/backups -o json"
        eventually(lambda: json.loads(self.tool(verify))["memories"] == 1, 60, AssertionError)

    def test_the_backups_of_a_terminated_swarm_go_with_its_trash(self):
        self.start("1")
        self.schedule()
        for name in "kept", "gone":
            self.create(name)
        self.tool("swarm terminate gone")
        backups = self.home / "swarm/node-1/backups"
        eventually(lambda: list(self.home.glob("swarm/node-1/data/trash/gone-*")))
        self.assertTrue(list(backups.glob("gone-*/*.soar")))
        self.schedule(trashDays=0)
        eventually(lambda: not list(backups.glob("gone-*")))
        self.assertTrue(list(backups.glob("kept-*")))


class Health(RecoveryCase):
    def test_failing_backups_show_at_every_node_and_stop_a_termination(self):
        self.start("3 --encrypt")
        self.tool("settings backupRecipients none --dir swarm")
        with node_settings(self.home / "swarm/node-2") as settings:
            settings["backup"] = {"directory": str(self.home / "backups")}
        self.tool("cluster stop 2")
        self.tool("cluster start 2")
        self.create("orders", "--environment production --hosts 2")
        self.create("unsaved", "--hosts 3")
        for sample in ('"orders",problem="backup-failed"} 1', '"unsaved",problem="no-backups"} 1'):
            eventually(lambda sample=sample: sample in HTTP.get(f"{self.apis[0]}/metrics").text)
        self.assertIn("orders: backup-failed", self.tool(f"top --api {self.apis[0]}"))
        self.assertIn("needs encrypted backups", self.tool("swarm terminate orders", 1))
        self.encrypt_backups()
        self.assertIn("orders at node-2", self.tool("backup create swarm/node-1 --all --to here", 1))
        self.tool("swarm terminate orders")
        self.create("late", "--hosts 1,2")
        self.tool("cluster stop 2")
        self.assertIn("last backup", self.tool("swarm terminate late", 1))
        (self.home / "swarm/master.key").rename(self.home / "master.key")
        eventually(lambda: "master-key-missing" in str(self.protection("main")["problems"]))

    def test_a_swarm_that_lost_its_only_copy_does_not_serve(self):
        self.start("3")
        _, token = self.create("orders", "--hosts 3")
        self.tool("cluster stop 3")
        shutil.rmtree(self.home / "swarm/node-3/data")
        self.tool("cluster start 3")
        eventually(lambda: "copy-lost" in str(self.protection("orders")["problems"]), ignoring=httpx2.HTTPError)
        for api in self.apis:
            response = HTTP.get(f"{api}/v1/swarms/orders/agents/me", headers={"Authorization": f"Bearer {token}"})
            self.assertEqual(response.status_code, 503)
        self.assertIn("unhealthy", self.tool("swarm health orders", 1))


if __name__ == "__main__":
    unittest.main()
