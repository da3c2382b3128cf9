"""The life of a Helm release under load, as docs/kubernetes.md describes it. release.sh provides the cluster."""

import contextlib
import http.client
import itertools
import json
import os
import shlex
import ssl
import subprocess
import sys
import threading
import time
import unittest
from pathlib import Path

PROGRAM, STATE = sys.argv.pop(1), Path(sys.argv.pop(1))
CHART = Path("configs/helm/swarmoracle").resolve()
SERVICE = "swarmoracle.default.svc"
SWARMS = ["main", "orders"]
FAILURES = (OSError, http.client.HTTPException, AssertionError)


def eventually(probe):
    deadline = time.monotonic() + 300
    while True:
        try:
            return probe()
        except FAILURES:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.5)


def run(line, text=None):
    words = [PROGRAM if word == "swarmoracle" and index == 0 else word for index, word in enumerate(shlex.split(line))]
    done = subprocess.run(words, cwd=STATE, input=text, capture_output=True, text=True, timeout=900)
    assert done.returncode == 0, f"{line}: {done.stdout}{done.stderr}"
    return done.stdout


def pods():
    return {item["metadata"]["name"]: item for item in json.loads(run("kubectl get pods -o json"))["items"]}


def host(number):
    return f"swarmoracle-{number}.swarmoracle-peers.default.svc.cluster.local"


class Release(unittest.TestCase):
    def setUp(self):
        os.environ["XDG_CONFIG_HOME"] = os.environ["XDG_CACHE_HOME"] = str(STATE)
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

    def upgrade(self, options):
        run(f"helm upgrade swarmoracle {CHART} --reset-then-reuse-values {options} --wait --timeout 10m")
        run("kubectl rollout status statefulset/swarmoracle --timeout 10m")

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
        run("swarmoracle cluster plan --helm swarmoracle")
        run(
            f"helm install swarmoracle {CHART} --values plan/values.json --set image=swarmoracle:1"
            " --set backups.everySeconds=30 --wait --timeout 10m"
        )
        self.tls = ssl.create_default_context(cafile=STATE / "plan/ca.crt")
        run(f"swarmoracle context add swarmoracle --dir plan --api https://{SERVICE}:8001")
        eventually(lambda: run("swarmoracle member changes"))
        run(f"swarmoracle settings backupRecipients {run('swarmoracle backup key plan/backup.secret')}")

    def register(self, swarm):
        # Each agent has a space of its own, so the memories are placed on different pods.
        name = f"writer-{len(self.writers)}"
        run(f"swarmoracle agent register --name {name} --swarm {swarm} --save {name}.token --consistency final")
        self.writers.append((swarm, (STATE / f"{name}.token").read_text().strip()))

    def renew_certificate(self):
        run(f"swarmoracle cluster credentials '*.{host(0).split('.', 1)[1]}' {SERVICE} --dir plan --to renewed")
        before = {name: pod["metadata"]["uid"] for name, pod in pods().items()}
        self.upgrade("--set-file tls.certificate=renewed/api.crt --set-file tls.privateKey=renewed/api.key")
        renewed = (STATE / "renewed/api.crt").read_text()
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
                self.upgrade("--set image=swarmoracle:2")
            with self.step("scale to six"):
                self.upgrade("--set replicas=6")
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
                for name in reversed(names[4:]):
                    run(f"swarmoracle member drain {name}")
                    run(f"swarmoracle member remove {name}")
                self.upgrade("--set replicas=4")
                run("kubectl delete pvc data-swarmoracle-4 data-swarmoracle-5")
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
