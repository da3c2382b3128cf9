"""`simulate failures`: its answers for planned and running clusters, and their agreement with drills.

    python failures.py EXECUTABLE [TEST...]
"""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

from local_cluster import HTTP, PROGRAM, eventually, node_settings, run_cluster

ALL = {"local", "quorum", "final", "ordered"}


def available(levels):
    return {level["tier"] for level in levels if level["available"]}


class Case(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def report(self, *arguments):
        command = [PROGRAM, *arguments, "-o", "json"]
        result = subprocess.run(command, cwd=self.directory, capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return json.loads(result.stdout)

    def simulate(self, *arguments):
        """Returns the report, and the levels that survive each failure."""
        report = self.report("simulate", "failures", *arguments)
        self.assertEqual(available(report["noFault"]), ALL)
        return report, {failure["name"]: available(failure["levels"]) for failure in report["failures"]}

    def drill(self, file, lost, *arguments):
        """Returns the levels that the nodes other than the numbers in `lost` serve while those are isolated."""
        phases = self.report("drill", file, *arguments)["phases"]
        levels = next(phase["levels"] for phase in phases if "isolate" in phase["label"])
        return {
            level["tier"]
            for level in levels
            if any(node["available"] for node in level["nodes"] if node["node"] not in lost)
        }


class Smoke(Case):
    def test_three_nodes_lose_only_finality(self):
        _, levels = self.simulate("--nodes", "3", "--save", "saved", "--picture", "failures.html")
        self.assertEqual(levels, {f"node-{number}": ALL - {"final"} for number in (1, 2, 3)})
        self.assertEqual({file.stem for file in (self.directory / "saved").iterdir()}, set(levels))
        self.assertEqual((self.directory / "failures.html").read_text().count(">unavailable<"), 3)


class Planned(Case):
    def test_drills_agree_for_five_nodes_in_three_regions(self):
        report, levels = self.simulate("--regions", "eu=2,us=2,asia=1", "--save", "saved")
        regions = {"region-eu": ALL - {"final"}, "region-us": ALL - {"final"}}
        self.assertEqual(levels, {f"node-{number}": ALL for number in range(1, 6)} | regions)
        names = [node["name"] for node in report["nodes"]]
        for failure in report["failures"]:
            with self.subTest(failure["label"]):
                lost = [names.index(name) + 1 for name in failure["lost"]]
                self.assertEqual(self.drill(f"saved/{failure['name']}.txt", lost), levels[failure["name"]])

    def test_the_simulation_has_the_planned_voters(self):
        report, levels = self.simulate("--regions", "eu=3,us=3")
        self.assertEqual([node["role"] for node in report["nodes"]], ["voter"] * 5 + ["learner"])
        self.assertEqual((levels["region-eu"], levels["region-us"]), ({"local"}, ALL - {"final"}))


class Running(Case):
    REGIONS = ("eu", "eu", "us", "asia")

    def setUp(self):
        super().setUp()
        swarm = self.directory / "swarm"
        run_cluster(swarm, "up", str(len(self.REGIONS)), "--detach")
        self.addCleanup(run_cluster, swarm, "down")
        run_cluster(swarm, "down")
        for number, region in enumerate(self.REGIONS, 1):
            with node_settings(swarm / f"node-{number}") as settings:
                settings |= {"region": region, "remoteFaults": True}
        self.apis = [node["api"] for node in run_cluster(swarm, "up", "--detach")]
        eventually(lambda: sorted(node["region"] for node in self.get("/v1/control")["view"]) == sorted(self.REGIONS))

    def get(self, path):
        return HTTP.get(self.apis[0] + path).raise_for_status().json()

    def state(self):
        """Returns what any write, role change or fault would alter."""
        members = [(member["node"], member["role"]) for member in self.get("/v1/members")["members"]]
        status = self.get("/v1/status")
        return members, self.get("/v1/control")["revision"], status["operations"], status["troubles"]

    def test_the_layout_is_read_and_nothing_changes(self):
        eventually(lambda: not self.get("/v1/status")["troubles"])
        before = self.state()
        report, levels = self.simulate("--save", "saved")
        self.assertEqual(self.state(), before)
        self.assertEqual(
            [(node["region"], node["role"], node["validator"]) for node in report["nodes"]],
            [(region, "voter", True) for region in self.REGIONS],
        )
        self.assertEqual(report["notes"], [])
        self.assertEqual(levels, {f"node-{number}": ALL for number in range(1, 5)} | {"region-eu": {"local"}})
        risks = self.report("cluster", "status")["regionRisks"]
        self.assertEqual(
            [(risk["region"], risk["levels"]) for risk in risks], [("eu", ["quorum", "ordered"]), ("eu", ["final"])]
        )
        target = ["--api", self.apis[0], "--token-file", "swarm/operator.token"]
        self.assertEqual(self.drill("saved/region-eu.deployed.txt", [1, 2], *target), levels["region-eu"])


if __name__ == "__main__":
    unittest.main()
