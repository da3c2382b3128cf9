"""A new user's cluster loses every host. disaster.sh provides the hosts.

Every command is one that `cluster plan` prints or the manual shows, and none has an option for protection.
"""

import contextlib
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import time
import unittest
from pathlib import Path
from unittest import mock

import httpx2
from retrying import eventually
from swarmoracle import SwarmOracle

WORK = Path(os.environ["WORK"])
HOME = WORK / "operator"
OLD_HOSTS = [1, 2, 3, 4]
NEW_HOSTS = [5, 6, 7, 8]
MEMORY = "The staging database runs PostgreSQL 15."
VALUE = "a-password-in-a-key"
BACKUP_INTERVAL_SECONDS = 300


def run(line):
    done = subprocess.run(["bash", "-o", "pipefail", "-c", line], cwd=HOME, capture_output=True, text=True)
    if done.returncode != 0:
        raise AssertionError(f"{line}: status {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def addresses(hosts):
    return " ".join(f"192.0.2.{host}" for host in hosts)


def lose(host):
    for pid in run(f"ip netns pids node-{host}").split():
        os.kill(int(pid), signal.SIGKILL)
    eventually(lambda: run(f'test -z "$(ip netns pids node-{host})"'))
    run(f"ip link delete node-{host}")
    shutil.rmtree(WORK / f"node-{host}")


class Disaster(unittest.TestCase):
    def setUp(self):
        HOME.mkdir()
        self.enterContext(mock.patch.dict(os.environ, XDG_CONFIG_HOME=str(WORK / "config"), no_proxy="*"))

    def follow(self, instructions, pattern):
        commands = re.findall(pattern, instructions, re.MULTILINE)
        self.assertTrue(commands, f"{pattern} is not in:\n{instructions}")
        for command in commands:
            run(command)
        return commands

    def deploy(self, instructions):
        for pattern in r"^ *(tar .* ssh .*)$", r"(rm -r .*)$", r"(swarmoracle context add .*)$":
            self.follow(instructions, pattern)
        eventually(lambda: self.assertIn("roots equal", run("swarmoracle cluster status")))

    def copy_backups(self, instructions):
        """Returns the directory that has the copies."""
        commands = self.follow(instructions, r"^ *(rsync .*)$")
        return Path(commands[0].split()[-1]).parent

    def connect(self, plan, hosts):
        variables = {
            "SWARMORACLE_API": ",".join(f"https://192.0.2.{host}:8001" for host in hosts),
            "SWARMORACLE_TOKEN": (HOME / "ada.token").read_text().strip(),
            "SSL_CERT_FILE": str(HOME / plan / "ca.crt"),
        }
        with mock.patch.dict(os.environ, variables):
            return self.enterContext(SwarmOracle())

    def await_backups(self, since, swarms):
        """Waits until `cluster status` shows backups that began after a time."""

        def check():
            elapsed = time.monotonic() - since
            status = run("swarmoracle cluster status")
            for swarm in swarms:
                age = re.search(rf"\b{swarm}\b.*backed up (\d+) s ago", status)
                self.assertTrue(age and int(age[1]) + 1 < elapsed, status)

        eventually(check, BACKUP_INTERVAL_SECONDS + 60, pause=2)

    def assert_no_plain_text(self, directory, pattern):
        files = [file for file in directory.glob(pattern) if file.is_file()]
        self.assertTrue(files, directory)
        for file in files:
            # A running node deletes files.
            with contextlib.suppress(FileNotFoundError):
                content = file.read_bytes()
                self.assertFalse(MEMORY.encode() in content or VALUE.encode() in content, file)

    def assert_protected(self, plan, hosts):
        context = ssl.create_default_context(cafile=HOME / plan / "ca.crt")
        for number, host in enumerate(hosts, 1):
            with httpx2.Client(base_url=f"https://192.0.2.{host}:8001", verify=context) as stranger:
                self.assertEqual(stranger.get("/v1/kv/database").status_code, 401)
                self.assertEqual(stranger.post("/v1/agents/register", json={"name": "eve"}).status_code, 401)
            node = WORK / f"node-{host}/node-{number}"
            self.assertIn("masterKeyFile", (node / "node.json").read_text())
            self.assertFalse((node / "operator.token").exists() or (node / "backup.secret").exists())
            self.assert_no_plain_text(node, "**/*")
        token = (HOME / plan / "operator.token").read_text().strip()
        with httpx2.Client(verify=context, headers={"Authorization": f"Bearer {token}"}) as operator:

            def check():
                swarms = operator.get(f"https://192.0.2.{hosts[0]}:8001/v1/status").json()["protection"]
                found = {one["swarm"]: (one["hosts"], one["validators"], one["problems"]) for one in swarms}
                self.assertEqual(found, {"main": (4, 4, []), "orders": (4, 4, [])})

            eventually(check)

    def test_everything_is_back_and_as_protected_as_before(self):
        instructions = run(f"swarmoracle cluster plan {addresses(OLD_HOSTS)}")
        self.deploy(instructions)
        run("swarmoracle agent register --name ada --save ada.token")
        run("swarmoracle swarm create orders")
        agent = self.connect("plan", OLD_HOSTS)
        agent.memories.remember(text=MEMORY)
        agent.keys.put("database", value=VALUE)
        written = time.monotonic()
        self.assert_protected("plan", OLD_HOSTS)
        self.await_backups(written, ["main"])
        print(f"a scheduled backup held the first writes after {time.monotonic() - written:.0f} s")
        copies = self.copy_backups(instructions)
        self.assert_no_plain_text(HOME / copies, "**/*.soar")
        for host in OLD_HOSTS:
            lose(host)

        run(f"swarmoracle backup verify {copies} --genesis plan/genesis.json")
        restored = time.monotonic()
        instructions = run(f"swarmoracle cluster plan {addresses(NEW_HOSTS)} --dir new --from {copies}")
        self.assertRegex(instructions, r"Agents keep their IDs and tokens.*new/ca\.crt")
        self.deploy(instructions)
        agent = self.connect("new", NEW_HOSTS)
        found = agent.memories.recall(query="Which database runs in staging?").memories
        self.assertEqual([memory.text for memory in found], [MEMORY])
        self.assertEqual(agent.keys.get("database").value, VALUE)
        self.assert_protected("new", NEW_HOSTS)

        self.await_backups(restored, ["main", "orders"])
        copies = self.copy_backups(instructions)
        self.assert_no_plain_text(HOME / copies, "**/*.soar")
        report = json.loads(run(f"swarmoracle backup verify {copies} --secret new/backup.secret -o json"))
        self.assertEqual(report["cluster"], json.loads((HOME / "new/cluster.json").read_text())["cluster"])
        self.assertEqual((report["memories"], list(report["swarms"])), (1, ["orders"]))

        lose(NEW_HOSTS[0])
        agent.questions.ask("Does the cluster survive the loss of a host?", consistency="final")


if __name__ == "__main__":
    unittest.main()
