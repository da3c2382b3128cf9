"""The swarm under test: SWARMORACLE_SWARM, which the SDKs and the command line also read, or `main`.

    tested_swarm.py EXECUTABLE CLUSTER_DIRECTORY      creates it in a running cluster
"""

import os
import shutil
import subprocess
import sys

NAME = os.environ.get("SWARMORACLE_SWARM") or "main"
IS_MAIN = NAME == "main"
# A file in the cluster's directory.
ADMIN_TOKEN = "operator.token" if IS_MAIN else f"{NAME}.admin.token"


def run(*command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done


def create(program, cluster):
    """Creates the swarm. Like `main`, it lets anybody read and register, without a limit on agents."""
    if not IS_MAIN:
        run(program, "swarm", "create", NAME, "--open", "--max-agents=0", "--dir", cluster)


def restore(program, cluster, backups, old_node):
    """Starts a new cluster of one node, with the swarm restored from its backups."""
    up = program, "cluster", "up", "1", "--detach", "--dir", cluster
    source = "--from", backups, "--genesis", genesis(old_node)
    if IS_MAIN:
        run(*up, *source)
    else:
        run(*up)
        run(program, "swarm", "restore", NAME, "--dir", cluster / "node-1", *source, "--allow-incomplete")
        shutil.copy(old_node.parent / ADMIN_TOKEN, cluster)


def url(api, path):
    """Returns the swarm's URL for a path of `main`. `api` may already name the swarm."""
    prefix = f"/v1/swarms/{NAME}"
    if IS_MAIN:
        return api + path
    return api.removesuffix(prefix) + prefix + path.removeprefix("/v1")


def data(node):
    """Returns the swarm's data directory within a node's directory."""
    [directory] = node.glob("data" if IS_MAIN else f"data/swarms/{NAME}-*")
    return directory


def genesis(node):
    return (node if IS_MAIN else data(node)) / "genesis.json"


if __name__ == "__main__":
    create(*sys.argv[1:])
