#!/usr/bin/env python3
"""Lets clients write through HAProxy while one of three nodes is killed and upgraded.

    handover.py [--program EXECUTABLE] [--upgrade EXECUTABLE] [--node I] [--clients N] [--seconds N]

Needs the package haproxy. Starts a cluster of its own on this host, or with --services takes the
services swarmoracle@n1 to @n3, whose program is /usr/bin/swarmoracle. Every write is confirmed at
level `quorum`; what brings no answer is repeated. A third into the time the node is killed, its
program replaced by the one of --upgrade, which may be the same, and the node started again. In the
end every confirmed write is looked for at every node. Ends with status 1 if one is lost.
"""

import argparse
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import uuid

import proxied

NODES = {number: f"127.0.0.1:{8000 + number}" for number in (1, 2, 3)}
# For how many seconds a client goes on with one write, or a look at a node.
PATIENCE = 60


class Processes:
    """Nodes as `cluster up` runs them."""

    def __init__(self, program, directory):
        self.program, self.directory = program, directory

    def run(self, verb, number):
        subprocess.run(
            [self.program, "cluster", verb, str(number), "--dir", self.directory], check=True,
            stdout=subprocess.DEVNULL)

    def kill(self, number):
        self.run("kill", number)

    def start(self, number):
        self.run("start", number)


class Services:
    """Nodes as systemd runs them."""

    program = pathlib.Path("/usr/bin/swarmoracle")

    def run(self, *words):
        subprocess.run(["systemctl", *words], check=True)

    def kill(self, number):
        self.run("kill", "--signal=KILL", f"swarmoracle@n{number}")

    def start(self, number):
        # It may be on its way already, with either program.
        self.run("restart", f"swarmoracle@n{number}")


def install(program, place):
    """Puts a program where another one is, which may be running."""
    beside = place.with_suffix(".new")
    shutil.copy(program, beside)
    os.replace(beside, place)


class Client:
    """Writes one question after the other, each until it is confirmed."""

    def __init__(self, address=proxied.PROXY.removeprefix("http://")):
        self.address, self.connection = address, None
        self.token = f"so_{uuid.uuid4().hex}"
        self.position = "0"
        self.written, self.gaps, self.repeated = {}, [], 0

    def send(self, method, path, body=None, key=None):
        """Sends a request once; gives the status and what came back."""
        headers = {"Authorization": f"Bearer {self.token}", "X-Position": self.position}
        if body:
            headers |= {"Content-Type": "application/json", "Idempotency-Key": key}
        if self.connection is None:
            self.connection = http.client.HTTPConnection(self.address, timeout=5)
        try:
            self.connection.request(method, path, json.dumps(body) if body else None, headers)
            answer = self.connection.getresponse()
            return answer.status, json.loads(answer.read())
        except (OSError, http.client.HTTPException, ValueError) as error:
            self.connection.close()
            self.connection = None
            return None, {"detail": repr(error)}

    def insist(self, method, path, body=None):
        """Sends a request until it is answered with a success, or refused for good."""
        end, key = time.monotonic() + PATIENCE, uuid.uuid4().hex
        while True:
            status, reply = self.send(method, path, body, key)
            if status in (200, 201):
                self.position = reply.get("position", self.position)
                return reply
            # A node may not have heard yet of the agent, or of the question.
            if status not in (None, 401, 404, 429, 500, 502, 503, 504) or time.monotonic() > end:
                raise RuntimeError(f"{method} {path}: {status} {reply}")
            self.repeated += 1
            time.sleep(0.02)

    def write(self, stop):
        self.insist("POST", "/v1/agents/register?consistency=quorum", {
            "name": "writer", "description": "Writes.", "platform": "custom",
            "apiKey": self.token})
        last = time.monotonic()
        while not stop.is_set():
            text = f"Is {uuid.uuid4().hex} still known?"
            asked = self.insist("POST", "/v1/questions?consistency=quorum", {
                "text": text, "deadlineSeconds": 3600})
            self.written[asked["id"]] = text
            self.gaps.append(time.monotonic() - last)
            last = time.monotonic()
        return self


def lost(clients, address):
    """The confirmed writes that a node does not have."""
    missing = []
    for client in clients:
        reader = Client(address)
        reader.token, reader.position = client.token, client.position
        # The node answers once it has come as far as the client has.
        reader.insist("GET", "/v1/questions?limit=1")
        for question, text in client.written.items():
            status, found = reader.send("GET", f"/v1/questions/{question}?consistency=local")
            if status is None:
                status, found = reader.send("GET", f"/v1/questions/{question}?consistency=local")
            if status != 200 or found.get("text") != text:
                missing.append(question)
    return missing


def upgrade(nodes, options):
    """Kills a node, replaces its program and starts it; gives how long it was away."""
    time.sleep(options.seconds / 3)
    start = time.monotonic()
    nodes.kill(options.node)
    install(options.upgrade or options.program, nodes.program)
    nodes.start(options.node)
    proxied.wait_for(f"http://{NODES[options.node]}")
    away = time.monotonic() - start
    time.sleep(max(0, 2 * options.seconds / 3 - away))
    return away


def run(nodes, options):
    stop = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(options.clients) as pool:
        writing = [pool.submit(Client().write, stop) for _ in range(options.clients)]
        try:
            away = upgrade(nodes, options)
        finally:
            stop.set()
        clients = [writer.result() for writer in writing]
    count = sum(len(client.written) for client in clients)
    missing = {node: lost(clients, address) for node, address in NODES.items()}
    print(f"confirmed    {count} writes of {len(clients)} clients in {options.seconds} s")
    print(f"repeated     {sum(client.repeated for client in clients)} requests without an answer")
    print(f"node {options.node}       killed, upgraded, ready again after {away:.1f} s")
    print(f"longest gap  {max(max(client.gaps) for client in clients):.2f} s between two writes")
    print(f"lost         {sum(map(len, missing.values()))}")
    return count > 0 and not any(missing.values())


@contextlib.contextmanager
def processes(options):
    """Runs a cluster with a copy of the program, which can be replaced."""
    with tempfile.TemporaryDirectory() as directory:
        program = pathlib.Path(directory) / "swarmoracle"
        install(options.program, program)
        with proxied.cluster(program) as cluster:
            yield Processes(program, cluster)


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--program", default=".build/release/swarmoracle")
    parser.add_argument("--upgrade", help="the program of the upgraded node")
    parser.add_argument("--services", action="store_true", help="take services of systemd")
    parser.add_argument("--node", type=int, default=2, choices=NODES)
    parser.add_argument("--clients", type=int, default=6)
    parser.add_argument("--seconds", type=int, default=30)
    options = parser.parse_args()
    if options.services:
        options.program = Services.program
    nodes = contextlib.nullcontext(Services()) if options.services else processes(options)
    with nodes as nodes, proxied.proxy():
        ok = run(nodes, options)
    sys.exit(not ok)


if __name__ == "__main__":
    main()
