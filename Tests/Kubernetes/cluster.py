"""What the tests that run beside control-plane.sh share. Their first arguments are EXECUTABLE and STATE_DIRECTORY."""

import functools
import json
import os
import re
import subprocess
import sys
from pathlib import Path

import retrying

PROGRAM, STATE = sys.argv.pop(1), Path(sys.argv.pop(1))
GUIDE, REFERENCE = Path("docs/kubernetes.md"), Path("docs/reference/containers.md")
UPGRADE = "helm upgrade swarmoracle configs/helm/swarmoracle -f plan/values.json -f plan/values.yaml"

# Commands run in STATE as they would in the repository.
(STATE / "configs").symlink_to(Path("configs").resolve())
(STATE / "bin").mkdir()
(STATE / "bin/swarmoracle").symlink_to(PROGRAM)
os.environ["PATH"] = f"{STATE}/bin:{os.environ['PATH']}"
os.environ["XDG_CONFIG_HOME"] = os.environ["XDG_CACHE_HOME"] = str(STATE)
eventually = functools.partial(retrying.eventually, seconds=300, pause=0.5)


def shell(script, text=None):
    command = ["bash", "-ec", script]
    return subprocess.run(command, cwd=STATE, input=text, capture_output=True, text=True, timeout=900, check=False)


def run(script, text=None):
    done = shell(script, text)
    assert done.returncode == 0, f"{script}: {done.stdout}{done.stderr}"
    return done.stdout


def commands(title, page=GUIDE):
    """Returns the first shell block under a heading."""
    return re.search(f"# {title}\n.*?```sh\n(.*?)```", page.read_text(), re.DOTALL)[1]


def choose(line):
    """Adds a line to the operator's values."""
    with (STATE / "plan/values.yaml").open("a") as file:
        print(line, file=file)


def pods():
    return {item["metadata"]["name"]: item for item in json.loads(run("kubectl get pods -o json"))["items"]}


def add_host(name, zone=None, is_tainted=False):
    labels = {"kubernetes.io/hostname": name} | ({"topology.kubernetes.io/zone": zone} if zone else {})
    capacity = {"cpu": "16", "memory": "64Gi", "pods": "110"}
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}}
    run("kubectl create -f -", json.dumps(node | {"status": {"capacity": capacity, "allocatable": capacity}}))
    # This replaces the taint of a new node, which its kubelet would have cleared.
    taints = [{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}] if is_tainted else []
    run(f"kubectl patch node {name} --patch '{json.dumps({'spec': {'taints': taints}})}'")
