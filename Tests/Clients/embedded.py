"""`swarmoracle.local` and its pytest fixture."""

import asyncio
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import swarmoracle
from local_cluster import PROGRAM, eventually, run_cluster
from swarmoracle import SwarmOracleError


class Embedded(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        # A developer's shell may point at another cluster.
        variables = {f"SWARMORACLE_{name}": "other" for name in ("API", "TOKEN", "SWARM", "CONTEXT")}
        variables |= {"TMPDIR": str(self.home), "PATH": f"{Path(PROGRAM).parent}:{os.environ['PATH']}"}
        self.enterContext(mock.patch.dict(os.environ, variables))

    def processes(self):
        return subprocess.run(["pgrep", "-f", str(self.home)], capture_output=True).stdout.split()

    def owner(self, source):
        command = [sys.executable, "-uc", f"import os, signal, swarmoracle\n{source}\nsignal.pause()"]
        return self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, start_new_session=True))

    def test_agents_survive_a_failover_and_a_partition(self):
        with swarmoracle.local() as cluster:
            leader = cluster.leader()
            agent = cluster.agent("mobile", node=leader)
            pinned = cluster.agent("pinned", node=leader, failover=False)
            cluster.kill(leader)
            self.assertNotEqual(cluster.leader(), leader)
            agent.questions.ask("Did it fail over?", consistency="final")
            cluster.start(leader)
            cluster.partition(leader)
            self.assertNotEqual(cluster.leader(), leader)
            cluster.agent("late", node=leader).questions.ask("Is the majority final?", consistency="final")
            with self.assertRaises(SwarmOracleError):
                pinned.questions.ask("Is a minority final?", consistency="final", timeout=1)
            written = pinned.questions.ask("Is a minority available?", consistency="local")
            self.assertRaises(swarmoracle.NoQuorum, pinned.questions.get, written.id)
            staying = cluster.client(node=leader, consistency="local")
            self.assertEqual(staying.questions.get(written.id).id, written.id)
            other = cluster.client(node=leader % 4 + 1, failover=False)
            self.assertRaises(swarmoracle.NotFound, other.questions.get, written.id)
            cluster.heal()
            eventually(lambda: other.questions.get(written.id), ignoring=swarmoracle.NotFound)
        self.assertFalse(cluster.directory.exists())
        self.assertRaises(swarmoracle.ClientClosed, cluster.start, 1)

    def test_faults_combine(self):
        with swarmoracle.local() as cluster:
            cluster.partition([1, 2], [3, 4])
            cluster.kill(4)
            cluster.start(4)
            cluster.kill(4)
            cluster.partition(4)
            cluster.agent("in the majority")
            cluster.kill(3)
            cluster.heal()
            cluster.start(3)
            self.assertIn(cluster.leader(), (1, 2, 3))
            for groups in [], [[1, 2, 3, 4]], [[1], [1, 2]], [[]], [0], ["1"]:
                self.assertRaises(ValueError, cluster.partition, *groups)

    def test_other_swarms_and_commands(self):
        with swarmoracle.local(3) as cluster:
            cluster.run("swarm", "create", "lab", "--hosts", 2)
            question = cluster.agent("member", swarm="lab").questions.ask("Is it closed?")
            self.assertEqual(cluster.operator(swarm="lab").questions.get(question.id).text, "Is it closed?")
            cluster.run("kv", "put", "--", "key", -1)
            self.assertEqual(cluster.operator().keys.get("key").value, "-1")
            cluster.run("member", "remove", "node-3", "--force")
            cluster.heal()

    def test_a_named_directory_keeps_its_data_and_has_one_owner(self):
        async def read(client):
            async with client:
                return (await client.questions.get(question.id)).text

        directory = self.home / ("it's [é] $long " * 9)
        with swarmoracle.local(1, directory=directory) as cluster:
            question = cluster.agent("writer").questions.ask("Is it kept?")
            self.assertRaisesRegex(SwarmOracleError, "in use", swarmoracle.local, directory=directory)
        self.assertRaisesRegex(SwarmOracleError, "cluster of 1", swarmoracle.local, 4, directory=directory)
        with swarmoracle.local(directory=directory) as cluster:
            self.assertEqual(asyncio.run(read(cluster.async_client())), "Is it kept?")
            shutil.rmtree(directory)
        eventually(lambda: not self.processes())

    def test_a_cluster_of_the_command_line_is_left_running(self):
        with mock.patch.dict(os.environ, clear=True):
            run_cluster(self.home, "up", "1", "--detach")
            try:
                self.assertRaisesRegex(SwarmOracleError, "running nodes", swarmoracle.local, directory=self.home,
                                       executable=PROGRAM)
                self.assertEqual(len(self.processes()), 1)
            finally:
                run_cluster(self.home, "down")

    def test_nothing_outlives_a_killed_owner_that_has_forked(self):
        owner = self.owner("swarmoracle.local().run('cluster', 'pause', '2')\nif not os.fork(): print(os.getpid())")
        self.addCleanup(os.kill, int(owner.stdout.readline()), signal.SIGKILL)
        self.addCleanup(owner.kill)
        self.assertEqual(len(self.processes()), 5)
        owner.kill()
        eventually(lambda: not self.processes())
        self.assertEqual(list(self.home.iterdir()), [])

    def test_nothing_outlives_an_interrupted_start(self):
        for number in signal.SIGKILL, signal.SIGINT:
            owner = self.owner("swarmoracle.local()")
            eventually(lambda: len(self.processes()) > 1)
            os.killpg(owner.pid, number)
            eventually(lambda: not self.processes())
            self.assertEqual(list(self.home.iterdir()), [])

    def test_the_fixture_takes_a_marker_and_shows_logs_on_failure(self):
        (self.home / "test_user.py").write_text("""
import pytest
def test_default(swarmoracle_cluster):
    assert len(swarmoracle_cluster.urls) == 4
@pytest.mark.swarmoracle(nodes=1)
def test_marked(swarmoracle_cluster):
    assert len(swarmoracle_cluster.urls) == 4
""")
        command = [sys.executable, "-m", "pytest", "--strict-markers"]
        output = subprocess.run(command, cwd=self.home, capture_output=True, text=True).stdout
        self.assertRegex(output, r"(?s)assert 1 == 4.*log of node-1.*1 failed, 1 passed")
        self.assertNotIn("log of node-2", output)
        self.assertEqual(self.processes(), [])


if __name__ == "__main__":
    unittest.main()
