"""The life of a Helm release under load, as docs/kubernetes.md describes it. release.sh provides the cluster."""

import contextlib
import http.client
import itertools
import json
import ssl
import subprocess
import sys
import threading
import time
import unittest

from cluster import STATE, add_host, choose, commands, eventually, pods, run
from retrying import FAILURES

SERVICE = "swarmoracle.default.svc"
SWARMS = ["main", "orders"]


def host(number):
    return f"swarmoracle-{number}.swarmoracle-peers.default.svc.cluster.local"


class Release(unittest.TestCase):
    def setUp(self):
        add_host("control-plane", is_tainted=True)
        for number in range(6):
            add_host(f"worker-{number}")
        self.writers, self.written = [], []
        self.addCleanup(self.show_logs_of_failure)
        self.has_passed = False

    def show_logs_of_failure(self):
        for log in [] if self.has_passed else sorted(STATE.glob("*.log")):
            lines = [line for line in log.read_text().splitlines() if " transport " not in line]
            print(f"{log.name}:", *lines[-15:], sep="\n  ", file=sys.stderr)

    @contextlib.contextmanager
    def step(self, name):
        start, count = time.monotonic(), len(self.written)
        yield
        print(f"passed: {name} ({time.monotonic() - start:.0f} s, {len(self.written) - count} writes)", flush=True)

    def request(self, name, writer, method, path, body=None):
        swarm, token = writer
        connection = http.client.HTTPSConnection(name, 8001, timeout=10, context=self.tls)
        with contextlib.closing(connection):
            headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
            prefix = "/v1" if swarm == "main" else f"/v1/swarms/{swarm}"
            connection.request(method, prefix + path, body and json.dumps(body), headers)
            response = connection.getresponse()
            reply = response.read().decode()
        self.assertLess(response.status, 300, f"{name} {swarm} {path}: {reply}")
        return reply

    def write(self, writer):
        text = f"Is write {time.monotonic_ns()} kept?"
        for resource in ("/questions", "/memories"):
            reply = self.request(SERVICE, writer, "POST", f"{resource}?consistency=quorum", {"text": text})
            self.written.append((writer, f"{resource}/{json.loads(reply)['id']}", text))

    @contextlib.contextmanager
    def load(self):
        stop = threading.Event()

        def write_in_turn():
            for writer in itertools.takewhile(lambda _: not stop.wait(0.25), itertools.cycle(self.writers)):
                with contextlib.suppress(*FAILURES):
                    self.write(writer)

        thread = threading.Thread(target=write_in_turn)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()

    def members(self):
        members = json.loads(run("swarmoracle member list -o json"))["members"]
        return sorted(member["name"] for member in members if member["role"] not in (None, "removed"))

    def replace_volume(self, pod):
        """Deletes a claim, and evicts its pod as soon as the disruption budget allows."""
        run(f"kubectl delete pvc data-{pod} --wait=false")
        eviction = json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}})
        eventually(lambda: run(f"kubectl create --raw /api/v1/namespaces/default/pods/{pod}/eviction -f -", eviction))

    def install(self):
        run("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted")
        plan, install = commands("Install").replace("IMAGE", "swarmoracle:1").split("\n", 1)
        run(plan)
        choose("backups: {everySeconds: 30}")
        run(install)
        self.tls = ssl.create_default_context(cafile=STATE / "plan/ca.crt")
        run(f"swarmoracle context add swarmoracle --dir plan --api https://{SERVICE}:8001")
        eventually(lambda: run("swarmoracle member changes"))

    def register(self, swarm):
        # Each agent has a space of its own, so the memories are placed on different pods.
        name = f"writer-{len(self.writers)}"
        run(f"swarmoracle agent register --name {name} --swarm {swarm} --save {name}.token --consistency final")
        self.writers.append((swarm, (STATE / f"{name}.token").read_text().strip()))

    def renew_certificate(self):
        before = {name: pod["metadata"]["uid"] for name, pod in pods().items()}
        run(commands("Renew the certificate"))
        renewed = json.loads((STATE / "plan/values.json").read_text())["tls"]["certificate"]
        for number in range(len(before)):
            eventually(lambda n=number: self.assertIn(ssl.get_server_certificate((host(n), 8001)), renewed))
        self.assertEqual({name: pod["metadata"]["uid"] for name, pod in pods().items()}, before)

    def test_nothing_acknowledged_is_lost(self):
        names = [f"swarmoracle-{number}" for number in range(6)]
        with self.step("install"):
            self.install()
            run("swarmoracle swarm create orders")
            for swarm in ["main"] * 6 + ["orders"] * 2:
                self.register(swarm)
        with self.load():
            with self.step("upgrade"):
                run(commands("Upgrade").replace("NEW_IMAGE", "swarmoracle:2"))
            with self.step("scale to six"):
                run(commands("Add nodes"))
                self.assertEqual(self.members(), names)
                run("swarmoracle swarm hosts orders --add swarmoracle-4")
            with self.step("renew the certificate"):
                self.renew_certificate()
            with self.step("replace every volume"):
                before = {pod["metadata"]["uid"] for pod in pods().values()}
                for name in names:
                    self.replace_volume(name)
                eventually(lambda: self.assertFalse(before & {pod["metadata"]["uid"] for pod in pods().values()}))
                eventually(lambda: self.assertEqual(sorted(pods()), names))
                run("kubectl wait --for=condition=Ready pods --all --timeout 10m")
                self.assertEqual(self.members(), names)
            with self.step("scale to four"):
                removal = commands("Remove nodes")
                run(removal)
                run(removal.replace("n=5", "n=4"))
                self.assertEqual(self.members(), names[:4])
        with self.step(f"read {len(self.written)} writes back"):
            self.assertGreater(len(self.written), 200)
            for number, (writer, path, text) in enumerate(self.written):
                reply = eventually(lambda n=number, w=writer, p=path: self.request(host(n % 4), w, "GET", p))
                self.assertIn(text, reply)
            restarts = [pod["status"]["containerStatuses"][0]["restartCount"] for pod in pods().values()]
            self.assertEqual(restarts, [0] * 4)
            self.assertEqual(subprocess.run(["grep", "-rqaF", "Is write ", STATE / "volumes"]).returncode, 1)
            backups = json.loads(run("kubectl get pvc backups-swarmoracle-0 -o json"))["metadata"]["uid"]
            run(
                f"swarmoracle backup verify volumes/{backups}/archives --secret plan/backup.secret"
                " --genesis plan/genesis.json"
            )
        self.has_passed = True


if __name__ == "__main__":
    unittest.main()
