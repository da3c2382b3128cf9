"""Which cluster a command addresses, with a local cluster and a saved one at hand."""

import json
import os
import tempfile
import unittest
from pathlib import Path

from local_cluster import ClusterCase, eventually, run_cluster

USAGE = 64


class Contexts(ClusterCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.environ["XDG_CONFIG_HOME"] = str(self.home / "config")
        self.start("production")
        self.tool("context add production --dir production")

    def start(self, directory):
        self.addCleanup(run_cluster, self.home / directory, "down")
        return run_cluster(self.home / directory, "up", "1", "--detach")[0]["api"]

    def keys(self, directory):
        return [entry["key"] for entry in json.loads(self.tool(f"kv list --dir {directory} -o json"))["entries"]]

    def test_a_running_local_cluster_precedes_the_current_context(self):
        self.tool("kv put before 1")
        api = self.start("swarm")
        self.assertIn("not the context production", self.tool("kv put local 1"))
        self.assertIn(api.removeprefix("http://"), self.tool("cluster leader -o json"))
        self.tool("kv put named 1 --context production")
        self.assertEqual(self.keys("swarm"), ["local"])
        self.assertEqual(self.keys("production"), ["before", "named"])

    def test_a_command_that_could_mean_either_cluster_is_refused(self):
        api = self.start("swarm")
        self.assertIn("--context production", self.tool("kv put key 1", USAGE, SWARMORACLE_CONTEXT="production"))
        self.assertIn("--dir swarm", self.tool("kv put key 1", USAGE, SWARMORACLE_API="https://production.invalid"))
        self.assertIn("commas", self.tool(f"kv put key 1 --api {api} --api https://production.invalid", USAGE))
        self.tool("kv list", SWARMORACLE_API=api, SWARMORACLE_TOKEN=(self.home / "swarm/operator.token").read_text())
        self.tool("cluster kill 1")
        eventually(lambda: "stopped cluster" in self.tool("kv put key 1", USAGE))
        self.assertEqual(self.keys("production"), [])

    def test_a_command_that_means_another_cluster_does_not_fall_back_to_the_context(self):
        for variable in "SWARMORACLE_API", "SWARMORACLE_CONTEXT":
            self.assertIn(f"{variable} is empty", self.tool("kv put key 1", USAGE, **{variable: ""}))
        panel = "panel up --openai-url http://127.0.0.1:1 --model any --nodes 3"
        self.assertIn("--context none", self.tool(panel, USAGE))
        self.assertEqual(self.keys("production"), [])

    def test_a_context_of_the_local_cluster_still_supplies_its_token(self):
        api = self.start("swarm").replace("127.0.0.1", "localhost")
        self.tool("agent register --name ada --save ada.token")
        self.tool(f"context add ada --api {api} --token-file ada.token")
        self.tool("context use ada")
        self.tool("memory remember swans")
        self.assertIn("swans", self.tool("memory recall swans", SWARMORACLE_CONTEXT="ada"))

    def test_a_second_context_needs_a_choice(self):
        self.start("staging")
        self.tool("context add staging --dir staging")
        self.assertIn("production or staging", self.tool("kv put unclear 1", USAGE))
        self.tool("context use staging")
        self.tool("context add staging --dir staging")
        self.tool("kv put chosen 1")
        self.tool("context add again --dir production")
        self.tool("context remove again")
        self.tool("kv put restored 1")
        self.assertEqual(self.keys("staging"), ["chosen", "restored"])
        self.assertEqual(self.keys("production"), [])


if __name__ == "__main__":
    unittest.main()
