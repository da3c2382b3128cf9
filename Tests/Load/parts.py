#!/usr/bin/env python3
"""Says where the processor time of nodes goes, for each kind of request, with perf and wrk.

    parts.py [--program EXECUTABLE] [--seconds N] [--connections N] [PATH ...]

Starts three nodes on this host. Samples of all of them are divided by what a node was doing, and scaled to the
processor time that the nodes spent on one request: microseconds of all nodes together. Packages: linux-perf, wrk.
"""

import argparse
import collections
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import urllib.request

# What a node does, by the first function of a stack, from its inner end, that names one of these.
PARTS = {
    "clients' sockets, HTTP": r"HTTPServer|MHD_|HTTPExchange|HTTPPump",
    "peers (QUIC)": r"QUIC|ngtcp2|PeerLinks|Connection\.write",
    "requests, JSON": r"AgentAPI|AgentService|JSON|(Control|Memory|Question|Panel|Record|Ledger|Identity|Event|Swarm)Service|HandlerKit|ServiceKit|Deferred|IncomingRequest|Property|PendingRequests|SwarmQueries",
    "memories, search": r"MemoryEngine|Library|IndexedTexts|SpaceContents|VectorIndex|MemoryO|MemoryReplicator|Retrieval|cvectors",
    "live tables": r"LiveTables|AnswerForm|Decision",
    "agreement on blocks": r"BFT|Finality(Plane|Verifier|Message)|CutBuilder|VoteJournal|VoteDisk",
    "final ledger": r"Ledger|ExecutionWorker|SparseMerkleTrie|TrieEditor",
    "control log": r"Raft|Control(Plane|State|Storage|Log|Disk)|SyncMeter",
    "lanes on disk": r"SwarmStorage|WriterCore|StateWriter|RowUpserts|\bWriter\.run|Checkpointer|CheckpointWorker",
    "gossip, signatures": r"Gossip|BundleVerifier|Verified|SignedBundle|Membership",
    "turns of the loop": r"EventLoop|NodeHost|NodeMachine|SwarmMachine|SwarmHost|Mailbox",
}
# What has no such function: its library, whose frames perf cannot follow.
LIBRARIES = {
    "microhttpd": "clients' sockets, HTTP", "ngtcp2": "peers (QUIC)", "gnutls": "peers (QUIC)",
    "nettle": "peers (QUIC)", "sodium": "hashes, signatures", "sqlite3": "SQLite",
}
# What has neither, because the C library has no frames either: by what is called there.
CALLS = {
    "syncs of files": r"fdatasync|fsync|sync_file_range",
    "reading and locking files": r"pread|pwrite|fcntl",
    "clients' sockets, HTTP": r"sendmsg|recv|epoll_ctl",
    "waking threads": r"futex|pthread_cond|sem_",
    "allocating and copying": r"malloc|_int_free|mprotect|memmove|memset|page_fault",
}
PATHS = {
    "read": ("GET", "/v1/questions/{question}", None),
    "outcome": ("GET", "/v1/questions/{question}/consensus", None),
    "key": ("PUT", "/v1/kv/parts/key", {"value": "x" * 256}),
    "local": ("POST", "/v1/questions?consistency=local", {"text": "What is there to be measured?"}),
    "quorum": ("POST", "/v1/questions?consistency=quorum", {"text": "What is there to be measured?"}),
    "final": ("POST", "/v1/questions?consistency=final", {"text": "What is there to be measured?"}),
    "recall": ("POST", "/v1/memories/recall", {"query": "sorting letters"}),
}


def send(url, body=None, token=None):
    headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
    data = None if body is None else json.dumps(body).encode()
    with urllib.request.urlopen(urllib.request.Request(url, data=data, headers=headers), timeout=30) as answer:
        return json.load(answer)


def processor_time(processes):
    """Microseconds that all threads have run."""
    # The ID that clock_getcpuclockid(3) returns on Linux.
    return sum(time.clock_gettime_ns(~int(process) << 3 | 2) for process in processes) / 1_000


def demangled(names):
    text = subprocess.run(
        ["swift", "demangle", "--simplified"], input="\n".join(names), capture_output=True, text=True, check=True)
    return dict(zip(names, text.stdout.splitlines()))


def divide(recording):
    """The share of each part in a recording."""
    text = subprocess.run(
        ["perf", "script", "-i", recording, "-F", "ip,sym,dso"], capture_output=True, text=True, check=True).stdout
    stacks = [
        [match.groups() for line in stack.splitlines() if (match := re.match(r"\s*[0-9a-f]+ (.*) \((.*)\)$", line))]
        for stack in text.split("\n\n")]
    names = demangled(sorted({name for stack in stacks for name, _ in stack}))
    patterns = [(part, re.compile(pattern)) for part, pattern in PARTS.items()]
    found = {name: next((part for part, pattern in patterns if pattern.search(plain)), None)
             for name, plain in names.items()}
    shares = collections.Counter()
    for stack in filter(None, stacks):
        part = next((found[name] for name, _ in stack if found.get(name)), None)
        if part is None:
            libraries = " ".join(library for _, library in stack)
            part = next((part for name, part in LIBRARIES.items() if name in libraries), None)
        if part is None:
            calls = " ".join(name for name, _ in stack)
            part = next((part for part, pattern in CALLS.items() if re.search(pattern, calls)), "the rest")
        shares[part] += 1
    return {part: count / sum(shares.values()) for part, count in shares.most_common()}


def measure(path, nodes, question, tokens, options, work):
    method, target, body = PATHS[path]
    token = tokens["operator" if path == "key" else "agent"]
    script = work / "request.lua"
    script.write_text(
        f"wrk.method = '{method}'\n" + ("" if body is None else f"wrk.body = [==[{json.dumps(body)}]==]\n")
        + f"wrk.headers['Content-Type'] = {repr('application/json') if body else 'nil'}\n"
        + f"wrk.headers['Authorization'] = 'Bearer {token}'\n")
    processes = [node["pid"] for node in nodes]
    url = nodes[0]["api"] + target.format(question=question)
    load = subprocess.Popen(
        ["wrk", "--threads", "1", "--connections", str(options.connections), "--duration", f"{options.seconds + 2}s",
         "--timeout", "10s", "--script", str(script), url], stdout=subprocess.PIPE, text=True)
    time.sleep(1)
    recording = str(work / "perf.data")
    # perf fails if a thread exits while it attaches.
    for _ in range(3):
        before, start = processor_time(processes), time.monotonic()
        perf = subprocess.run(
            ["perf", "record", "-F", "999", "-g", "-o", recording, "-p", ",".join(map(str, processes)), "--",
             "sleep", str(options.seconds)], capture_output=True, text=True)
        if perf.returncode == 0:
            break
        print(perf.stderr, file=sys.stderr)
    perf.check_returncode()
    spent, passed = processor_time(processes) - before, time.monotonic() - start
    output = load.communicate()[0]
    if "Non-2xx" in output:
        sys.exit(f"{path}: {output}")
    rate = float(re.search(r"Requests/sec:\s+([\d.]+)", output)[1])
    return rate, spent / (rate * passed), divide(recording)


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("paths", nargs="*", metavar="PATH", help=", ".join(PATHS))
    parser.add_argument("--program", default=".build/release/swarmoracle")
    parser.add_argument("--seconds", type=int, default=5)
    parser.add_argument("--connections", type=int, default=16)
    options = parser.parse_args()
    unknown = set(options.paths) - set(PATHS)
    if unknown:
        parser.error(f"{', '.join(unknown)}: choose from {', '.join(PATHS)}")
    with tempfile.TemporaryDirectory() as directory:
        work = pathlib.Path(directory)
        cluster = work / "cluster"
        subprocess.run(
            [options.program, "cluster", "up", "3", "--dir", cluster, "--detach"], check=True,
            stdout=subprocess.DEVNULL)
        try:
            nodes = json.loads((cluster / "cluster.json").read_text())["nodes"]
            api = nodes[0]["api"]
            agents = [
                send(f"{api}/v1/agents/register?consistency=quorum",
                     {"name": f"agent {number}", "description": "", "platform": "custom"})["apiKey"]
                for number in range(20)]
            question = send(
                f"{api}/v1/questions?consistency=quorum", {"text": "Which number is it?"}, agents[0])["id"]
            for number, agent in enumerate(agents):
                send(f"{api}/v1/questions/{question}/answers", {"value": str(number % 3)}, agent)
                send(f"{api}/v1/memories", {"text": f"Sorted the letters of day {number}."}, agents[0])
            tokens = {"agent": agents[0], "operator": (cluster / "operator.token").read_text().strip()}
            results = {}
            for path in options.paths or PATHS:
                results[path] = measure(path, nodes, question, tokens, options, work)
                print(f"{path}: {results[path][0]:,.0f} a second", file=sys.stderr, flush=True)
        finally:
            subprocess.run(
                [options.program, "cluster", "down", "--dir", cluster], stdout=subprocess.DEVNULL)
    parts = sorted(
        {part for _, _, shares in results.values() for part in shares},
        key=lambda part: (part == "the rest", part.lower()))
    print("| µs of all nodes | " + " | ".join(results) + " |")
    print("|---|" + "---|" * len(results))
    for part in parts:
        cells = [f"{shares.get(part, 0) * spent:,.0f}" for _, spent, shares in results.values()]
        print(f"| {part} | " + " | ".join(cells) + " |")
    print("| together | " + " | ".join(f"{spent:,.0f}" for _, spent, _ in results.values()) + " |")


if __name__ == "__main__":
    main()
