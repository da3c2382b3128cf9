"""Adds and replaces machines by DNS name and over TLS. growth.sh provides the hosts."""

import contextlib
import http.client
import itertools
import json
import os
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

from retrying import FAILURES, eventually

PROGRAM = sys.argv.pop(1)
SWARMS = ["main", "auto", "manual"]


def on(host):
    return ["nsenter", f"--net=/run/netns/h{host}"] if host else []


def ip(host, line):
    subprocess.run([*on(host), "ip", *line.split()], check=True)


def send_signal(host, number):
    for pid in subprocess.check_output(["ip", "netns", "pids", f"h{host}"]).split():
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(pid), number)


def publish(**moved):
    lines = [f"192.0.2.{moved.get(f'h{host}', host)} h{host}.example\n" for host in range(1, 7)]
    Path("/etc/hosts").write_text("127.0.0.1 localhost\n" + "".join(lines))


class Growth(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.environ["XDG_CONFIG_HOME"] = str(self.home)
        publish()
        for host in range(1, 7):
            (self.home / f"h{host}").mkdir()
            ip(0, f"link set h{host} up")
            ip(host, "link set eth0 mtu 1500")
            self.addCleanup(send_signal, host, signal.SIGKILL)
        self.tool("cluster plan h1.example")
        for name in ("node-1", "master-keys"):
            shutil.move(self.home / "plan" / name, self.home / "h1")
        self.start(1, "node-1")
        self.tls = ssl.create_default_context(cafile=self.home / "plan/ca.crt")
        self.tool("context add production --dir plan")
        eventually(lambda: self.tool("member changes"))
        self.hosts, self.tokens, self.written = [1], {}, []

    def tool(self, line, host=0, status=0):
        directory = self.home / f"h{host}" if host else self.home
        done = subprocess.run([*on(host), PROGRAM, *line.split()], cwd=directory, capture_output=True, text=True)
        self.assertEqual(done.returncode, status, f"{line}: {done.stdout}{done.stderr}")
        return done.stdout if status == 0 else done.stdout + done.stderr

    def start(self, host, name):
        with (self.home / f"h{host}/{name}/node.log").open("a") as log:
            command = [*on(host), "setsid", "-f", PROGRAM, "node", "start", "--dir", name]
            subprocess.run(command, cwd=self.home / f"h{host}", stdout=log, stderr=log, check=True)

    def join(self, host):
        self.tool(f"node join ../h{host}.example.invitation --timeout 3m", host)
        self.hosts = [*self.hosts, host]

    def request(self, host, swarm, method, path, body=None):
        connection = http.client.HTTPSConnection(f"h{host}.example", 8001, timeout=8, context=self.tls)
        with contextlib.closing(connection):
            headers = {"Authorization": f"Bearer {self.tokens[swarm]}", "Content-Type": "application/json"}
            prefix = "/v1" if swarm == "main" else f"/v1/swarms/{swarm}"
            connection.request(method, prefix + path, body and json.dumps(body), headers)
            response = connection.getresponse()
            reply = json.load(response)
        self.assertLess(response.status, 300, f"h{host}, {swarm}, {path}: {reply}")
        return reply

    def register(self, swarm):
        self.tool(f"agent register --name writer --swarm {swarm} --save {swarm}.token --consistency final")
        self.tokens[swarm] = (self.home / f"{swarm}.token").read_text().strip()

    def write(self, host, swarm, level):
        text = f"Is write {time.monotonic_ns()} kept?"
        question = self.request(host, swarm, "POST", f"/questions?consistency={level}", {"text": text})
        self.written.append((swarm, f"/questions/{question['id']}", text))
        memory = self.request(host, swarm, "POST", "/memories?consistency=quorum", {"text": text})
        self.written.append((swarm, f"/memories/{memory['id']}", text))

    @contextlib.contextmanager
    def load(self):
        stop = threading.Event()

        def run():
            for turn in itertools.takewhile(lambda _: not stop.wait(0.2), itertools.count()):
                for swarm in list(self.tokens):
                    hosts = self.hosts
                    with contextlib.suppress(*FAILURES):
                        self.write(hosts[turn % len(hosts)], swarm, "quorum")

        thread = threading.Thread(target=run)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()

    def validators(self, swarm):
        return {one["node"] for one in self.request(self.hosts[-1], swarm, "GET", "/ledger/validators")["validators"]}

    def check_reads(self, host):
        for swarm, path, text in self.written:
            self.assertIn(text, str(eventually(lambda s=swarm, p=path: self.request(host, s, "GET", p))))

    def test_one_node_grows_to_four_and_the_first_is_replaced(self):
        self.register("main")
        with self.load():
            for host in (2, 3, 4):
                self.assertEqual(len(self.validators("main")), 1)
                self.tool(f"member add h{host}.example")
                self.join(host)
            self.assertEqual(len(self.validators("main")), 4)
            for swarm in SWARMS[1:]:
                self.tool(f"swarm create {swarm} --replicas 4 --validator-changes {swarm}")
                self.register(swarm)
                self.write(1, swarm, "quorum")
            ip(0, "link set h1 down")
            send_signal(1, signal.SIGKILL)
            shutil.rmtree(self.home / "h1")
            self.hosts = [2, 3, 4]
            self.tool("member replace node-1 h5.example")
            self.join(5)
        members = [one for one in json.loads(self.tool("member list -o json"))["members"] if one["role"]]
        urls = {f"https://h{host}.example:8001" for host in self.hosts}
        self.assertEqual({one["apiAddress"] for one in members if one["votes"]}, urls)
        for swarm in SWARMS:
            self.assertEqual(self.validators(swarm), {one["node"] for one in members})
        eventually(lambda: self.tool("cluster status --dir plan"))
        self.assertGreater(len(self.written), 40)
        self.check_reads(5)
        for victim, other in zip(self.hosts, [3, 4, 5, 2], strict=True):
            send_signal(victim, signal.SIGKILL)
            for swarm in SWARMS:
                eventually(lambda s=swarm, o=other: self.write(o, s, "final"))
            eventually(lambda: self.tool("kv put key value"))
            self.start(victim, f"node-{victim}")
            eventually(lambda v=victim: self.assertEqual(self.tool(f"node health --dir node-{v}", v), "ready\n"))

    def test_a_joining_node_names_each_obstacle_and_outlasts_it(self):
        def expect(words):
            eventually(lambda: self.assertIn(words, self.tool("node health --dir node-2", 2, status=1)))

        self.tool("member add h2.example")
        ip(1, "rule add ipproto udp blackhole pref 10")
        self.addCleanup(ip, 1, "rule del pref 10")
        self.tool("node join ../h2.example.invitation --timeout 0", 2)
        expect("no UDP reply")
        self.tool("node health --live --dir node-2", 2)
        ip(2, "link set eth0 mtu 1124")
        expect("the path MTU is 1124 bytes")
        publish(h2=66)
        ip(2, "link set eth0 mtu 1500")
        # From here on, a stateless firewall passes only the documented port.
        ip(1, "rule add ipproto udp dport 4001 table main pref 9")
        self.addCleanup(ip, 1, "rule del pref 9")
        expect("peers cannot reach this node at h2.example:4001")
        publish()
        self.join(2)
        self.assertIn("used by another node", self.tool("node join ../h2.example.invitation", 3, status=1))

        self.tool(f"node join {self.tool('node ticket')} --dir plain --listen 127.0.0.1 --no-start", 4)
        self.start(4, "plain")
        eventually(lambda: self.assertIn("loopback", self.tool("node health --dir plain", 4, status=1)))

    def test_names_are_resolved_again(self):
        self.register("main")
        for host in (2, 3):
            self.tool(f"member add h{host}.example")
            self.join(host)
        self.tool("member role node-2 voter")
        for host in (1, 2, 3):
            send_signal(host, signal.SIGKILL)
        # Both restart on other machines, before DNS knows that.
        for old, new in ((2, 5), (3, 6)):
            (self.home / f"h{new}/node-{old}").symlink_to(self.home / f"h{old}/node-{old}")
            self.start(new, f"node-{old}")
            eventually(lambda o=old, n=new: self.tool(f"node health --live --dir node-{o}", n))
        publish(h2=5, h3=6)
        eventually(lambda: self.tool("kv put key value"))


if __name__ == "__main__":
    unittest.main()
