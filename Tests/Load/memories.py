"""Measures what a large space costs, on four nodes that it starts itself.

    memories.py EXECUTABLE [COUNT]      default: 250,000 memories

It prints the CPU of a write through each node beside that in an empty space, the latency of
another agent during the first recall after a restart, and the time of exports of two sizes.
"""

import http.client
import json
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile
import threading
import time

program, count = sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 250_000
chance = random.Random(1)
SYLLABLES = [first + second for first in "bdfgklmnprstv" for second in "aeiou"]
WORDS = ["".join(chance.choices(SYLLABLES, k=chance.choice([2, 3]))) for _ in range(30_000)]


def sentence():
    """Twelve words with frequencies like those of a language."""
    return " ".join(WORDS[int(len(WORDS) ** chance.random()) - 1] for _ in range(12))


class Client:
    def __init__(self, node, token=None):
        self.connection = http.client.HTTPConnection(node["api"].removeprefix("http://"), timeout=60)
        self.headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})

    def call(self, path, body=None):
        self.connection.request("GET" if body is None else "POST", path, body and json.dumps(body), self.headers)
        response = self.connection.getresponse()
        answer = json.load(response)
        assert response.status < 300, (path, answer)
        return answer

    def write(self, path, body):
        return self.call(f"{path}?consistency=quorum&timeout=30000", body)

    def fill(self, number):
        for start in range(0, number, 1_000):
            batch = [{"text": sentence(), "session": f"s{start}"} for _ in range(1_000)]
            self.write("/v1/memories/batch", {"memories": batch})


def cluster(*arguments):
    subprocess.run([program, "cluster", *arguments, "--dir", directory], check=True, stdout=subprocess.DEVNULL)
    return json.loads(pathlib.Path(directory, "cluster.json").read_text())["nodes"]


def register(name):
    return Client(nodes[0]).write("/v1/agents/register", {"name": name, "description": "", "platform": "custom"})[
        "apiKey"
    ]


def cpu():
    """Milliseconds of CPU of all nodes."""
    # The ID that clock_getcpuclockid(3) returns on Linux. Unlike /proc, it counts threads that have ended.
    return sum(time.clock_gettime_ns(~node["pid"] << 3 | 2) for node in nodes) / 1e6


def await_idle():
    for _ in range(120):
        before = cpu()
        time.sleep(1)
        if cpu() - before < 150:
            return


def write_cost(client, size, times):
    before = cpu()
    for _ in range(times):
        client.write("/v1/memories/batch", {"memories": [{"text": sentence()} for _ in range(size)]})
    time.sleep(0.2)
    return (cpu() - before) / times


def write_costs(node, size, times):
    """Medians for an empty space and the large one, in turns: a snapshot may begin at any time."""
    clients = [Client(node, token) for token in (register("Empty"), large)]
    rounds = [[write_cost(client, size, times) for client in clients] for _ in range(5)]
    return map(statistics.median, zip(*rounds, strict=True))


def timed(action):
    start = time.monotonic()
    result = action()
    return time.monotonic() - start, result


def export_time(token):
    command = [program, "memory", "export", "--api", nodes[0]["api"]]
    seconds, output = timed(lambda: subprocess.check_output(command, env={"SWARMORACLE_TOKEN": token}))
    return seconds, output.count(b"\n")


def first_recall(node):
    """The time of a list page and of a recall, and the latencies of another agent during the recall."""
    client, bystander, latencies = Client(node, large), Client(node, other), []
    bystander.call("/v1/memories/recall", {"query": sentence()})
    page, _ = timed(lambda: client.call("/v1/memories?limit=20"))
    results = []
    recall = threading.Thread(
        target=lambda: results.extend(timed(lambda: client.call("/v1/memories/recall", {"query": WORDS[99]})))
    )
    recall.start()
    while recall.is_alive() or len(latencies) < 500:
        latencies.append(timed(lambda: bystander.call("/v1/memories/recall", {"query": sentence()}))[0])
    assert results[1]["searched"] >= count and results[1]["memories"], results
    return page, results[0], sorted(latencies)


with tempfile.TemporaryDirectory() as work:
    directory = f"{work}/cluster"
    nodes = cluster("up", "4", "--detach")
    try:
        large, tenth, other = register("Large"), register("Tenth"), register("Other")
        seconds, _ = timed(lambda: Client(nodes[0], large).fill(count))
        print(f"{count} memories in {seconds:.0f} s", flush=True)
        Client(nodes[0], tenth).fill(count // 10)
        Client(nodes[0], other).write("/v1/memories", {"text": sentence()})
        holders = Client(nodes[0], large).call("/v1/spaces/own")["holders"]
        await_idle()
        for node in nodes:
            role = "replica" if node["id"] in holders else "no replica"
            for size, times in ((1, 20), (100, 2)):
                empty, full = write_costs(node, size, times)
                print(f"write of {size} through {role}: {full:.1f} ms of CPU, {full / empty:.2f} of an empty space's")
        for seconds, lines in map(export_time, (tenth, large)):
            print(f"export of {lines}: {seconds:.1f} s, {seconds / lines * 1e6:.0f} µs each", flush=True)
        for is_replica in (True, False):
            cluster("down")
            nodes = cluster("up", "--detach")
            page, recall, latencies = first_recall(next(n for n in nodes if (n["id"] in holders) == is_replica))
            print(
                f"after a restart, through {'replica' if is_replica else 'no replica'}: list page {page * 1e3:.0f} ms,"
                f" recall {recall:.2f} s; another agent's p99 {latencies[len(latencies) * 99 // 100] * 1e3:.1f} ms,"
                f" maximum {latencies[-1] * 1e3:.1f} ms, of {len(latencies)}"
            )
    finally:
        cluster("down")
