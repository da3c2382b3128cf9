"""Membership changes, the operator key and contexts, on real nodes of one host."""

import contextlib
import json
import os
import re
import signal
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from local_cluster import HTTP, ClusterCase, eventually
from ports import free_port
from swarmoracle import SwarmOracle, Unreachable


class Membership(ClusterCase):
    def setUp(self):
        os.environ["XDG_CONFIG_HOME"] = self.enterContext(tempfile.TemporaryDirectory())

    def data(self, line):
        return json.JSONDecoder().raw_decode(self.tool(f"{line} -o json"))[0]

    def start(self, invitation, name):
        output = self.tool(f"node join {invitation} --dir {name} --timeout 0")
        self.addCleanup(self.kill, int(re.search(r"process (\d+)", output)[1]))

    def join(self, invitation, name):
        """Joins a node, and returns the command's output."""
        self.start(invitation, name)
        return self.tool(f"node join {invitation} --dir {name} --timeout 2m")

    def kill(self, pid):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)

    def members(self):
        return {one["name"]: one for one in self.data("member list")["members"] if one["role"]}

    def validators(self, options=""):
        keys = {one["node"] for one in self.data(f"validators {options}")["validators"]}
        return sorted(name for name, one in self.members().items() if one["node"] in keys)

    def test_a_sole_node_hands_everything_to_its_replacement(self):
        self.up("1 --encrypt")
        self.tool("swarm create vault --validator-changes manual")
        self.tool("agent register --dir swarm --swarm vault --name keeper --save vault.token")
        agents = ["--token-file agent.token", "--token-file vault.token --swarm vault"]
        for agent in agents:
            self.tool(f"memory remember swans {agent}")
        self.assertIn("only voter", self.tool("member drain node-1", 1))
        self.tool("member replace node-1 localhost --to new")
        self.assertIn("as a voter and as a validator", self.join("new", "second"))
        self.tool("cluster kill 1")
        for agent in agents:
            self.assertIn("swans", self.tool(f"memory recall swans {agent}"))
            self.tool(f"agent ask Finalized? --consistency final {agent}")
        self.assertEqual(list(self.members()), ["node-2"])
        self.assertIn("replaced", self.tool("member replace node-1 localhost --to new"))
        self.assertTrue((self.home / "second/node.key").read_text().startswith("encrypted:"))

    def test_a_removal_waits_only_for_answers_without_an_escrow(self):
        def answer():
            terms = {"text": "Is it hidden?", "mode": "bft", "minimumAnswers": 1}
            path = "/v1/questions/" + self.send("POST", "/v1/questions?consistency=final", terms)["id"]
            self.send("POST", f"{path}/answers?consistency=final", {"value": "yes"})
            return path

        self.up("1")
        # A question closes once every agent has answered.
        self.tool("agent register --name silent --consistency final")
        unescrowed = answer()
        for number in range(2, 6):
            self.tool("member add 127.0.0.1 --to new")
            self.join("new", f"n{number}")
        escrowed = answer()
        self.tool("member drain node-1 --timeout 2m")
        self.tool("cluster kill 1")
        self.tool("cluster start 1")
        self.apis.append(self.members()["node-2"]["apiAddress"])
        self.assertIn("hidden answers", self.tool("member remove node-1", 1))
        self.send("POST", f"{unescrowed}/close", {}, node=1)
        self.tool("member remove node-1")
        self.tool("cluster kill 1")
        self.send("POST", f"{escrowed}/close", {}, node=1)
        for path in unescrowed, escrowed:
            self.until(lambda path=path: self.send("GET", f"{path}/consensus", node=1)["winner"] == "yes")

    def test_a_removed_voter_acknowledges_only_what_others_have(self):
        def write_until_refused():
            ids = []
            while "leaving" not in (response := HTTP.post(url, json={"text": "Kept?"}, headers=headers)).text:
                ids += [response.json()["id"]] if response.status_code < 300 else []
            return ids

        self.up("5")
        url, headers = self.url("/v1/questions?consistency=local", 4), {"Authorization": f"Bearer {self.token}"}
        self.tool("cluster slow 5 --delay 100ms")
        with ThreadPoolExecutor() as pool:
            written = pool.submit(write_until_refused)
            try:
                self.tool("member remove node-5 --force")
                self.assertTrue(written.result(30))
            finally:
                self.tool("cluster kill 5")
        self.until(lambda: self.send("GET", f"/v1/questions/{written.result()[-1]}"))

    def test_a_replaced_node_acknowledges_only_what_it_hands_over(self):
        def write_until_refused():
            paths = []
            while True:
                for path in ("/v1/memories", "/v1/questions"):
                    response = HTTP.post(self.apis[0] + path, json={"text": f"Swan {len(paths)}"}, headers=headers)
                    if "leaving" in response.text:
                        return paths
                    if response.status_code < 300:
                        paths.append(f"{path}/{response.json()['id']}")

        self.up("1")
        headers = {"Authorization": f"Bearer {self.token}"}
        self.tool("member replace node-1 127.0.0.1 --to new")
        with ThreadPoolExecutor() as pool:
            written = pool.submit(write_until_refused)
            try:
                self.join("new", "second")
                self.assertEqual(pool.submit(write_until_refused).result(30), [])
                self.assertEqual(self.members()["node-2"]["state"], "alive")
            finally:
                self.tool("cluster kill 1")
        url = self.members()["node-2"]["apiAddress"]
        self.assertTrue(written.result())
        for path in written.result()[-200:]:
            self.assertEqual(HTTP.get(url + path, headers=headers).status_code, 200, path)

    def test_a_swarm_that_is_newer_than_a_replacement_gets_its_own_change(self):
        self.up("1")
        self.tool("member replace node-1 127.0.0.1 --to new")
        self.tool("swarm create vault --validator-changes manual")
        self.start("new", "second")
        eventually(lambda: "does not cover" in self.tool("member changes"))
        self.tool("member role node-1 non-validator --to node-2 --swarm vault --timeout 1m")
        self.tool("node join new --dir second --timeout 2m")
        self.assertEqual(self.validators("--swarm vault"), ["node-2"])

    def test_a_drain_promotes_a_host_and_ends_the_standby_of_its_node(self):
        self.up("1")
        self.tool("swarm create vault --validator-changes manual")
        for name in ("second", "third"):
            self.tool("member add 127.0.0.1 --to new")
            self.join("new", name)
        self.tool("member drain node-3 --timeout 1m")
        self.assertEqual(self.data("member changes")["changes"][1]["phase"], "cancelled")
        self.tool("member remove node-3")
        eventually(lambda: "removed" in self.tool("node join new --dir third", 1))
        self.tool("swarm hosts vault --add node-2")
        self.tool("member drain node-1 --to node-2 --timeout 2m")
        self.assertEqual(self.validators("--swarm vault"), ["node-2"])

    def test_a_replaced_operator_key_voids_its_invitations(self):
        self.up("1")
        self.tool("member add 127.0.0.1 --to old")
        (self.home / "swarm/operator.key").unlink()
        self.tool(f"node trust {self.data('operator init')['publicKey']} --dir swarm --replace")
        self.assertIn("another operator key", self.tool("node join old", 1))
        self.assertIn("key was replaced", self.tool("member changes"))

    def test_a_drain_keeps_every_quorum_and_survives_a_failover(self):
        self.up("4")
        self.tool("swarm create vault --validator-changes manual")
        self.assertIn("3 of the 4 validators", self.tool("member drain node-2", 1))
        self.tool("member add 127.0.0.1 --to new")
        self.assertIn("failureTolerance", self.join("new", "fifth"))
        self.tool("cluster kill 2")
        self.assertIn("--force", self.tool("member drain node-2", 1))
        self.tool("cluster start 2")
        eventually(lambda: all(one["state"] == "alive" for one in self.members().values()))
        eventually(lambda: self.tool("cluster transfer 1"), ignoring=AssertionError)
        self.tool("member drain node-2 --timeout 0")
        self.tool("cluster kill 1")
        self.tool("cluster start 1")
        self.tool("member drain node-2 --timeout 2m")
        self.tool("member remove node-2")
        for options in ("", "--swarm vault"):
            self.assertEqual(self.validators(options), ["node-1", "node-3", "node-4", "node-5"])
        self.assertTrue(all(one["votes"] for one in self.members().values()))

    def test_an_invitation_is_revocable_and_expires(self):
        self.up("1")
        self.tool("member add 127.0.0.1 --to first")
        self.tool("member revoke first")
        self.assertIn("revoked", self.tool("node join first --dir second", 1))
        self.tool("member add 127.0.0.1 --to late --expires 5s")
        eventually(lambda: self.data("member changes")["changes"][-1]["phase"] == "expired")
        self.assertIn("expired", self.tool("node join late", 1))
        self.tool("member add 127.0.0.1 --to valid --role edge")
        self.join("valid", "second")
        self.assertEqual(self.members()["node-2"]["role"], "edge")

    def test_an_existing_cluster_opts_in_and_rotates_its_token(self):
        self.up("4")
        self.tool("cluster down")
        for file in [self.home / "swarm/operator.key", *self.home.glob("swarm/**/operator.pub")]:
            file.unlink()
        self.tool("cluster up --detach")
        self.assertIn("operator init", self.tool("member add 127.0.0.1", 1))
        self.tool("operator init")
        self.assertIn("node trust", self.tool("member add 127.0.0.1", 1))
        self.tool("node trust swarm/operator.pub --dir swarm/node-1")
        self.assertIn("node-2, node-3, node-4", self.tool("member add 127.0.0.1", 1))
        self.tool("node trust swarm/operator.pub --dir swarm")
        self.tool("member add 127.0.0.1 --to new")

        file = self.home / "swarm/operator.token"
        old = file.read_text().strip()
        file.unlink()
        self.tool("cluster stop 4")
        self.assertIn("node-4 is unreachable", self.tool("operator rotate-token --access closed"))
        self.tool("cluster start 4")
        self.join("new", "fifth")
        self.tool("member role node-5 voter validator --timeout 2m")
        self.assertEqual(len(self.validators()), 5)
        for url in (one["apiAddress"] for one in self.members().values()):
            for token, status in ((old, 401), (file.read_text().strip(), 200)):
                response = HTTP.get(f"{url}/v1/settings", headers={"Authorization": f"Bearer {token}"})
                self.assertEqual(response.status_code, status, url)
            self.assertEqual(HTTP.get(f"{url}/v1/agents").status_code, 401)
        self.assertIn("access policy", self.tool("settings reads open --dir swarm", 1))

    def test_contexts_and_clients_outlive_the_node_that_they_were_given(self):
        self.up("4")
        self.tool(f"context add writer --api {self.apis[0]} --token-file agent.token")
        self.tool("context add operator --dir swarm")
        self.tool("context use writer")
        self.tool("kv put key value")
        self.tool("settings", 1)
        self.tool("settings --context operator")
        self.assertIn("token", self.tool(f"kv put key value --api {self.apis[0]}", 1))
        with SwarmOracle(self.apis[0], token=self.token) as client:
            self.assertCountEqual(client.discover(), self.apis)
            self.tool("cluster kill 1")
            self.assertEqual(client.keys.get("key").value, "value")
        self.assertIn("value", self.tool("kv get key"))
        self.assertIn(self.data("cluster leader")["api"], self.apis[1:])
        self.tool("context use none")
        self.assertEqual([one["current"] for one in self.data("context list")["contexts"]], [False, False])

    def test_a_stream_that_never_opened_is_an_error(self):
        with SwarmOracle(f"127.0.0.1:{free_port()}") as client, self.assertRaises(Unreachable):
            list(client.events("global", seconds=1))


if __name__ == "__main__":
    unittest.main()
