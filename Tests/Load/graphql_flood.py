"""Sends 256 worst-case GraphQL queries at once to the Raft leader of three nodes that it starts.

    graphql_flood.py EXECUTABLE

It prints the growth of the leader's resident memory, the latency of /health meanwhile, and whether
there was an election.
"""

import collections
import concurrent.futures
import http.client
import json
import pathlib
import subprocess
import sys
import tempfile
import time

program = sys.argv[1]
QUERY = " ".join(f'a{n}:records(collection:"v",pagination:{{limit:{100 - n}}}){{nodes{{FIELDS}}}}' for n in range(64))


def call(node, method, path, body=None, token=None):
    connection = http.client.HTTPConnection(node["api"].removeprefix("http://"), timeout=120)
    headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
    connection.request(method, path, body and json.dumps(body), headers)
    response = connection.getresponse()
    return response.status, response.read()


def megabytes(node, field):
    lines = pathlib.Path(f"/proc/{node['pid']}/status").read_text().splitlines()
    return next(int(line.split()[1]) >> 10 for line in lines if line.startswith(field))


def measure(nodes, token, fields):
    def control():
        return json.loads(call(nodes[0], "GET", "/v1/control", token=token)[1])

    before = control()
    leader = next(node for node in nodes if node["id"] == before["leader"])
    # Resets the peak of resident memory.
    pathlib.Path(f"/proc/{leader['pid']}/clear_refs").write_text("5")
    resident, latencies = megabytes(leader, "VmRSS"), []
    body = {"query": "{" + QUERY.replace("FIELDS", fields) + "}"}
    with concurrent.futures.ThreadPoolExecutor(256) as pool:
        replies = [pool.submit(lambda: call(leader, "POST", "/graphql", body)[0]) for _ in range(256)]
        while not all(reply.done() for reply in replies):
            start = time.monotonic()
            assert call(leader, "GET", "/health")[0] == 200
            latencies.append((time.monotonic() - start) * 1_000)
            time.sleep(0.005)
    latencies.sort()
    print(
        f"{fields}: statuses {dict(collections.Counter(reply.result() for reply in replies))},"
        f" +{megabytes(leader, 'VmHWM') - resident} MB, /health p99 {latencies[len(latencies) * 99 // 100]:.0f} ms"
        f" and at most {latencies[-1]:.0f} ms of {len(latencies)}, {control()['term'] - before['term']} elections"
    )


with tempfile.TemporaryDirectory() as work:
    directory = pathlib.Path(work, "cluster")
    cluster = [program, "cluster", "up", "3", "--detach", "--dir", directory]
    subprocess.run(cluster, check=True, capture_output=True)
    try:
        members = json.loads((directory / "cluster.json").read_text())["nodes"]
        key = json.loads(call(members[0], "POST", "/v1/agents/register", {"name": "Writer"})[1])["apiKey"]
        call(members[0], "PUT", "/v1/collections/v", {"policy": "lww"}, key)
        for number in range(100):
            path = f"/v1/records/v/k{number}?consistency=quorum"
            assert call(members[0], "PUT", path, {"value": [0] * 8_000}, key)[0] == 201
        for selection in ["key", "key value"]:
            measure(members, key, selection)
    finally:
        subprocess.run([program, "cluster", "down", "--dir", directory], check=True, capture_output=True)
