"""A test case with a cluster of its own. The executable is the script's first argument."""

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

import httpx2

PROGRAM = sys.argv.pop(1)
HTTP = httpx2.Client(timeout=60, trust_env=False)


class ClusterCase(unittest.TestCase):
    def up(self, options, **settings):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(self.tool, "cluster down")
        self.tool(f"cluster up {options} --detach")
        self.tool("cluster down")
        for file in self.home.glob("swarm/node-*/node.json"):
            file.write_text(json.dumps(json.loads(file.read_text()) | {"limits": {"snapshotBlocks": 256}} | settings))
        self.tool("cluster up --detach")
        self.apis = [node["api"] for node in json.loads((self.home / "swarm/cluster.json").read_text())["nodes"]]
        self.node = self.home / "swarm/node-1"
        rights = "--capability ask --capability answer --capability resolve --token-file swarm/operator.token"
        self.tool(f"agent register --name writer {rights} --save agent.token --consistency final --api {self.apis[0]}")
        self.token = (self.home / "agent.token").read_text().strip()
        self.agent = f"--token-file agent.token --api {self.apis[0]}"

    def tool(self, line, status=0, **environment):
        command = [PROGRAM, *line.split()]
        done = subprocess.run(command, cwd=self.home, capture_output=True, timeout=300, env=os.environ | environment)
        self.assertEqual(done.returncode, status, f"{line}: {done.stdout} {done.stderr}")
        return (done.stdout + done.stderr).decode()

    def send(self, method, path, body=None, node=0):
        headers = {"Authorization": f"Bearer {self.token}"}
        return HTTP.request(method, self.apis[node] + path, json=body, headers=headers).raise_for_status().json()

    def until(self, condition):
        deadline = time.monotonic() + 90
        while True:
            with contextlib.suppress(httpx2.HTTPError):
                if condition():
                    return
            self.assertLess(time.monotonic(), deadline, "timed out")
            time.sleep(0.01)

    def order(self, **command):
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(str(self.node / "admin.sock"))
            connection.sendall(json.dumps(command).encode() + b"\n")
            return connection.recv(65536)
