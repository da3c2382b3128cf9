"""Fixtures for tests on real nodes. The executable is the script's first argument."""

import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

import httpx2
import tested_swarm
from ports import reserve_base_port

PROGRAM = os.path.realpath(sys.argv.pop(1))
HTTP = httpx2.Client(timeout=60, trust_env=False)
# The protocol version from which an upgrade can roll.
PREVIOUS_VERSION = 9


def eventually(probe, seconds=90, ignoring=()):
    """Polls until `probe` returns a true value, and returns it. The exceptions in `ignoring` count as false."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            if result := probe():
                return result
        except ignoring as error:
            result = error
        assert time.monotonic() < deadline, f"timed out after {seconds} s; last result: {result!r}"
        time.sleep(0.02)


def run_cluster(directory, *arguments):
    """Runs `swarmoracle cluster`, and returns the cluster's nodes."""
    command = [PROGRAM, "cluster", *arguments, "--dir", directory]
    is_new = arguments[0] == "up" and not (directory / "cluster.json").exists()
    if is_new:
        command += ["--base-port", str(reserve_base_port())]
    done = subprocess.run(command, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, f"cluster {arguments}: {done.stdout}{done.stderr}"
    return json.loads((directory / "cluster.json").read_text())["nodes"]


@contextlib.contextmanager
def previous_release():
    """Makes new nodes run the executable in PREVIOUS, or else this one at PREVIOUS_VERSION. Yields the executable."""
    if previous := os.environ.get("PREVIOUS"):
        patch = mock.patch(f"{__name__}.PROGRAM", os.path.realpath(previous))
    else:
        patch = mock.patch.dict(os.environ, SWARMORACLE_RULES=str(PREVIOUS_VERSION))
    with patch:
        yield PROGRAM


@contextlib.contextmanager
def node_settings(directory):
    """Yields a node's settings, and saves them afterwards."""
    file = directory / "node.json"
    settings = json.loads(file.read_text())
    yield settings
    file.write_text(json.dumps(settings))


class ClusterCase(unittest.TestCase):
    admin = f"--token-file swarm/{tested_swarm.ADMIN_TOKEN}"

    def up(self, options, **settings):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(self.tool, "cluster down")
        self.tool(f"cluster up {options} --base-port {reserve_base_port()} --detach")
        self.tool("cluster down")
        for directory in self.home.glob("swarm/node-*/"):
            with node_settings(directory) as stored:
                stored |= {"limits": {"snapshotBlocks": 256}} | settings
        self.tool("cluster up --detach")
        self.apis = [node["api"] for node in json.loads((self.home / "swarm/cluster.json").read_text())["nodes"]]
        self.node = self.home / "swarm/node-1"
        tested_swarm.create(PROGRAM, self.home / "swarm")
        rights = f"--capability ask --capability answer --capability resolve {self.admin}"
        self.tool(f"agent register --name writer {rights} --save agent.token --consistency final --api {self.apis[0]}")
        self.token = (self.home / "agent.token").read_text().strip()
        self.agent = f"--token-file agent.token --api {self.apis[0]}"

    def tool(self, line, status=0, **environment):
        command = [PROGRAM, *line.split()]
        done = subprocess.run(command, cwd=self.home, capture_output=True, timeout=300, env=os.environ | environment)
        self.assertEqual(done.returncode, status, f"{line}: {done.stdout} {done.stderr}")
        return (done.stdout + done.stderr).decode()

    def url(self, path, node=0):
        return tested_swarm.url(self.apis[node], path)

    def send(self, method, path, body=None, node=0):
        headers = {"Authorization": f"Bearer {self.token}"}
        return HTTP.request(method, self.url(path, node), json=body, headers=headers).raise_for_status().json()

    def until(self, condition):
        eventually(condition, ignoring=httpx2.HTTPError)

    def order(self, **command):
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(str(self.node / "admin.sock"))
            connection.sendall(json.dumps(command).encode() + b"\n")
            return connection.recv(65536)
