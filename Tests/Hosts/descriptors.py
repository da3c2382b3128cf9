"""No HAProxy configuration sizes its tables by the descriptor limit: descriptors.py WORK, called by containers.sh.

Some container runtimes allow a billion descriptors, and HAProxy is then killed while it starts.
"""

import contextlib
import os
import re
import resource
import socket
import subprocess
import sys
import time
from pathlib import Path

import yaml

WORK = Path(sys.argv[1])
LOW_LIMIT = 16384


def highest_limit():
    """Returns the kernel's maximum, or the present hard limit without the privilege to raise it."""
    with contextlib.suppress(ValueError, OSError):
        maximum = int(Path("/proc/sys/fs/nr_open").read_text())
        resource.setrlimit(resource.RLIMIT_NOFILE, (maximum, maximum))
    return resource.getrlimit(resource.RLIMIT_NOFILE)[1]


def maxconn(arguments, limit):
    """Starts HAProxy under a descriptor limit, and returns the number of connections that it is sized for."""
    (WORK / "stats.cfg").write_text(f"global\n  stats socket {WORK}/stats\n")
    command = ["prlimit", f"--nofile={limit}:{limit}", "haproxy", "-q", *arguments, "-f", WORK / "stats.cfg"]
    with subprocess.Popen(command, env=os.environ | {"NODES": "nodes:8001"}) as proxy:
        try:
            with socket.socket(socket.AF_UNIX) as stats:
                while stats.connect_ex(str(WORK / "stats")) != 0:
                    assert proxy.poll() is None, f"{arguments}: HAProxy has ended under the limit {limit}"
                    time.sleep(0.05)
                stats.sendall(b"show info\n")
                return int(re.search(r"^Maxconn: (\d+)", stats.makefile().read(), re.MULTILINE)[1])
        finally:
            proxy.kill()


def main():
    limits = (LOW_LIMIT, highest_limit())
    assert limits[1] > LOW_LIMIT, f"the descriptor limit {limits[1]} is too low for this test"
    unbounded = WORK / "unbounded.cfg"
    unbounded.write_text(re.sub(r"(?m)^ *maxconn .*$", "", Path("configs/containers/haproxy.cfg").read_text()))
    assert len({maxconn(["-f", unbounded], limit) for limit in limits}) == 2, "this HAProxy ignores the limit"

    cases = {str(file): ["-f", file] for file in Path("configs").rglob("haproxy*.cfg")}
    # The manifest's config map may be older than the manifest.
    documents = yaml.safe_load_all(Path("configs/containers/kubernetes.yaml").read_text())
    deployment = next(document for document in documents if document["kind"] == "Deployment")
    words = deployment["spec"]["template"]["spec"]["containers"][0]["args"]
    cases["kubernetes.yaml"] = [unbounded if word.endswith(".cfg") else word for word in words]
    for name, arguments in cases.items():
        low, high = (maxconn(arguments, limit) for limit in limits)
        assert low == high, f"{name} sets no maxconn: {low} and {high} connections under the limits {limits}"
        print(f"passed: {name} allows {high} connections under a limit of {limits[1]} descriptors")


main()
