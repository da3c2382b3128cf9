"""Tries what operators watch a cluster with: try.py queries|doctor|top PROGRAM CLUSTER WORK."""

import atexit
import fcntl
import json
import os
import pty
import re
import select
import signal
import socket
import struct
import subprocess
import sys
import tarfile
import termios
import time
import urllib.parse
import urllib.request

from ports import free_port

part, program, cluster, work = sys.argv[1:]
nodes = json.load(open(f"{cluster}/cluster.json"))["nodes"]
apis = [node["api"] for node in nodes]
QUESTION = "Which word is as rare as xyzzyplugh?"


def run(*arguments, status=0):
    done = subprocess.run([program, *arguments], capture_output=True, text=True, timeout=120)
    assert done.returncode == status, (arguments, done.returncode, done.stdout, done.stderr)
    return done.stdout


def ask(number):
    """Has an agent ask something, so that there is something to count."""
    token = f"{work}/agent.token"
    if not os.path.exists(token):
        run("agent", "register", "--api", apis[0], "--name", "watcher", "--save", token)
    run("agent", "ask", f"{QUESTION} {number}", "--api", apis[0], "--token-file", token)
    return open(token).read().strip()


def until(what, seconds=60):
    """Waits until a condition holds, and gives what it gave."""
    end = time.monotonic() + seconds
    while True:
        found = what()
        if found or time.monotonic() > end:
            assert found, what
            return found
        time.sleep(0.2)


def get(url):
    with urllib.request.urlopen(url, timeout=10) as answer:
        return json.load(answer)


def queries():
    """Has Prometheus collect from the nodes, and asks it what the dashboard and the alarms ask."""
    text = open("configs/monitoring/prometheus.yml").read()
    targets = ", ".join(f"'{api.removeprefix('http://')}'" for api in apis)
    exporter_address = f"127.0.0.1:{free_port()}"
    exporter = subprocess.Popen(
        [program, "export", "--api", apis[0], "--exec", "cat", "--cursor-file", f"{work}/cursor",
         "--metrics", exporter_address], stdout=subprocess.DEVNULL)
    atexit.register(exporter.kill)
    targets += f", '{exporter_address}'"
    text = re.sub(r"targets: \[.*\]", f"targets: [{targets}]", text).replace("15s", "1s")
    text, count = re.subn(r" +(scheme|tls_config|authorization):.*\n", "", text)
    assert count == 3, "the settings that a local cluster does without"
    text = text.replace("alerts.yml", os.path.abspath("configs/monitoring/alerts.yml"))
    with open(f"{work}/prometheus.yml", "w") as file:
        file.write(text)
    port = free_port()
    base = f"http://127.0.0.1:{port}/api/v1"
    prometheus = subprocess.Popen(
        ["prometheus", f"--config.file={work}/prometheus.yml", f"--storage.tsdb.path={work}/data",
         f"--web.listen-address=127.0.0.1:{port}"],
        stdout=open(f"{work}/prometheus.log", "w"), stderr=subprocess.STDOUT)
    try:
        board = open("configs/monitoring/grafana-dashboard.json").read()
        wanted = [(target["expr"], "Empty when" in panel.get("description", ""))
                  for panel in json.loads(board)["panels"] for target in panel["targets"]]
        names = set(re.findall(
            r"\b(?:swarmoracle|process|active_agents)_\w+",
            " ".join(query for query, _ in wanted) + open("configs/monitoring/alerts.yml").read()))
        # This one has samples only during a fault, which follows below.
        problem = "swarmoracle_protection_problem"
        names.remove(problem)

        def known():
            ask(time.monotonic())
            try:
                return set(get(f"{base}/label/__name__/values")["data"]) >= names
            except OSError:
                return False

        try:
            until(known)
        except AssertionError:
            missing = names - set(get(f"{base}/label/__name__/values")["data"])
            raise SystemExit(f"no node serves {sorted(missing)}")
        for query, may_be_empty in wanted:
            query = query.replace("$__rate_interval", "20s").replace("$instance", ".*")
            url = f"{base}/query?{urllib.parse.urlencode({'query': query})}"
            until(lambda: get(url)["data"]["result"] or may_be_empty)
        run("cluster", "stop", "3", "--dir", cluster)
        until(lambda: ("main", "no-finality") in [
            (sample["metric"]["swarm"], sample["metric"]["problem"])
            for sample in get(f"{base}/query?query={problem}")["data"]["result"]])
        run("cluster", "start", "3", "--dir", cluster)
        # Reports of peers are a few seconds old, and `doctor` expects no problem.
        recent = urllib.parse.urlencode(
            {"query": f"max_over_time({problem}[4s]) or min_over_time(up[4s]) == 0"})
        until(lambda: not get(f"{base}/query?{recent}")["data"]["result"])
        rules = get(f"{base}/rules")["data"]["groups"][0]["rules"]
        assert all(rule["health"] != "err" for rule in rules), rules
        print(len(wanted), "queries,", len(names), "metrics,", len(rules), "alarms")
    finally:
        prometheus.terminate()
        prometheus.wait()


def doctor():
    """Looks for secrets and questions in the report, and for faults that are there."""
    token = ask("in secret")
    bundle = f"{work}/report.tar"
    said = run("doctor", cluster, "--bundle", bundle)
    assert "no problems found" in said, said
    with tarfile.open(bundle) as archive:
        files = {name: archive.extractfile(name).read() for name in archive.getnames()}
    for name in ("versions.txt", "node-1/node.json", "node-1/node.log", "node-3/metrics.txt"):
        assert files[name], name
    secrets = [token, "xyzzyplugh", open(f"{cluster}/operator.token").read().strip()]
    secrets += [open(f"{node['dir']}/{name}").read().strip()
                for node in nodes for name in ("node.key", "operator.token")]
    for name, data in files.items():
        for secret in secrets:
            assert secret.encode() not in data, f"{name} has the secret {secret[:8]}…"
    run("cluster", "stop", "3", "--dir", cluster)
    with socket.create_server(("127.0.0.1", int(apis[2].rpartition(":")[2]))):
        found = json.loads(run("doctor", nodes[2]["dir"], "-o", "json", status=1))
    checks = {check["name"]: check for check in found["nodes"][0]["checks"]}
    assert checks["ports"]["findings"] and not checks["data"]["findings"], checks
    run("cluster", "start", "3", "--dir", cluster)


def top():
    """Watches in a terminal of 80 by 24 while a node dies, and leaves it as it was."""
    once = run("top", "--api", ",".join(apis))
    assert "final height" in once and "\x1b" not in once, once
    until(lambda: None not in [
        node["requestsPerSecond"]
        for node in json.loads(run("top", "--api", apis[0], "-o", "json"))["nodes"]])
    for end in (b"q", b"\x03", signal.SIGTERM):
        child, screen = pty.fork()
        if child == 0:
            os.environ["TERM"] = "xterm"
            os.execv(program, [program, "top", "--api", apis[0]])
        fcntl.ioctl(screen, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 80, 0, 0))
        shown = b""

        def shows(text):
            nonlocal shown
            while select.select([screen], [], [], 0)[0]:
                shown += os.read(screen, 65536)
            last = shown.rpartition(b"\x1b[H")[2]
            return text in re.sub(rb"\x1b\[[0-9;?]*[a-zA-Z]", b"", last)

        until(lambda: shows(b"healthy"))
        if end == b"q":
            run("cluster", "kill", "1", "--dir", cluster)
            until(lambda: shows(b"is unreachable"))
            run("cluster", "start", "1", "--dir", cluster)
            until(lambda: shows(b"healthy"))
        frame = re.sub(rb"\x1b\[[0-9;?]*[a-zA-Z]", b"", shown.split(b"\x1b[H")[-2])
        lines = [line.strip(b"\r") for line in frame.split(b"\n")]
        assert len(lines) <= 24 and max(map(len, lines)) <= 80, lines
        if isinstance(end, bytes):
            os.write(screen, end)
        else:
            os.kill(child, end)
        rest = b""
        while not rest.endswith(b"\x1b[?25h\x1b[?1049l"):
            rest += os.read(screen, 65536)
        assert os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == 0
        keyboard = termios.ICANON | termios.ECHO | termios.ISIG
        assert termios.tcgetattr(screen)[3] & keyboard == keyboard


{"queries": queries, "doctor": doctor, "top": top}[part]()
