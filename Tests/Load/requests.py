#!/usr/bin/env python3
"""Measures how many requests three nodes serve in a second, with wrk from the package of that name.

    requests.py [--program EXECUTABLE] [--seconds N] [--connections N] [KIND ...]

Starts a cluster of its own on this host, which wrk shares with it. Each kind of request goes to all
three nodes at once, at `local`: a node reads its own replica, and confirms a write once it is on its disk.
"""

import argparse
import concurrent.futures
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import urllib.request

KINDS = {
    "health": "GET /health",
    "question": "GET /v1/questions/{id}",
    "list": "GET /v1/questions?limit=20",
    "leaderboard": "GET /v1/leaderboard?limit=20",
    "ask": "POST /v1/questions",
    "answer": "POST /v1/questions/{id}/answers",
    "vote": "POST /v1/questions/{id}/votes",
}
AGENTS, QUESTIONS = 1_000, 200


def send(url, body=None, token=None):
    request = urllib.request.Request(
        url, data=None if body is None else json.dumps(body).encode(),
        headers={"Content-Type": "application/json"} | (
            {"Authorization": f"Bearer {token}"} if token else {}))
    with urllib.request.urlopen(request, timeout=30) as answer:
        return json.load(answer)


def register(api, number):
    agent = send(f"{api}/v1/agents/register?consistency=quorum", {
        "name": f"agent {number}", "description": "", "platform": "custom"})
    return agent["apiKey"], agent["id"]


def ask(api, agents, **members):
    """Asks questions that are open for as long as a measurement takes, and gives their ids."""
    return [
        send(f"{api}/v1/questions?consistency=quorum",
             {"text": f"Which is capital number {number}?", **members}, token)["id"]
        for number, (token, _) in zip(range(QUESTIONS), agents)]


def wait(nodes, path, wanted):
    """Waits until every node gives an answer that is wanted."""
    for node in nodes:
        for _ in range(1_200):
            try:
                if wanted(send(node + path)):
                    break
            except urllib.error.HTTPError:
                pass
            time.sleep(0.1)
        else:
            sys.exit(f"{node}{path} does not become what it should")


def debated(nodes, agents, seconds):
    """Questions about which the first two agents disagree, in their first round of debate."""
    questions = ask(nodes[0], agents, rounds=1, minimumAnswers=2, deadlineSeconds=seconds)
    for (token, agent), value in zip(agents, ["Canberra", "Sydney"]):
        answers = [{"question": question, "value": value} for question in questions]
        send(f"{nodes[0]}/v1/agents/{agent}/answers/batch?consistency=quorum",
             {"answers": answers}, token)
    wait(nodes, f"/v1/questions/{questions[-1]}", lambda shown: shown["phase"] == "DEBATING")
    return questions


def measure(kind, nodes, questions, agents, options, work):
    files = []
    for name, lines in {
            "questions": questions, "agents": [" ".join(agent) for agent in agents]}.items():
        file = work / name
        file.write_text("\n".join(lines) + "\n")
        files.append(str(file))
    command = [
        "wrk", "--threads", str(len(nodes)), "--connections", str(options.connections),
        "--duration", f"{options.seconds}s", "--timeout", "10s",
        "--script", str(pathlib.Path(__file__).with_suffix(".lua")), nodes[0], "--", kind, *files]
    environment = os.environ | {"NODES": " ".join(node.removeprefix("http://") for node in nodes)}
    run = subprocess.run(
        command, env=environment, stdout=subprocess.PIPE, text=True, check=True)
    return json.loads(run.stdout.splitlines()[-1])


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("kinds", nargs="*", metavar="KIND", help=", ".join(KINDS))
    parser.add_argument("--program", default=".build/release/swarmoracle")
    parser.add_argument("--seconds", type=int, default=10)
    parser.add_argument("--connections", type=int, default=48)
    options = parser.parse_args()
    unknown = set(options.kinds) - set(KINDS)
    if unknown:
        parser.error(f"{', '.join(unknown)}: choose from {', '.join(KINDS)}")
    with tempfile.TemporaryDirectory() as directory:
        work = pathlib.Path(directory)
        cluster = work / "cluster"
        command = [options.program, "cluster", "up", "3", "--dir", cluster, "--detach"]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        try:
            description = json.loads((cluster / "cluster.json").read_text())
            nodes = [node["api"] for node in description["nodes"]]
            with concurrent.futures.ThreadPoolExecutor(32) as pool:
                agents = list(pool.map(lambda number: register(nodes[0], number), range(AGENTS)))
            questions = ask(nodes[0], agents)
            wait(nodes, f"/v1/questions/{questions[-1]}?consistency=local", lambda shown: True)
            print(f"{'':36}{'requests/s':>10}{'p50 ms':>9}{'p99 ms':>9}{'refused':>9}{'broken':>8}")
            for kind in options.kinds or KINDS:
                about = questions
                if kind == "vote":
                    about = debated(nodes, agents, max(20, 2 * options.seconds))
                figures = measure(kind, nodes, about, agents, options, work)
                rate = figures["requests"] * 1e6 / figures["microseconds"]
                print(f"{KINDS[kind]:36}{rate:10,.0f}{figures['p50'] / 1e3:9.2f}"
                      f"{figures['p99'] / 1e3:9.2f}{figures['refused']:9}{figures['broken']:8}",
                      flush=True)
        finally:
            subprocess.run(
                [options.program, "cluster", "down", "--dir", cluster], stdout=subprocess.DEVNULL)


if __name__ == "__main__":
    main()
