"""Compares the nodes' CPU time for final answers in batches, signed and unsigned, in alternating rounds.

    signatures.py EXECUTABLE [AGENTS]
"""

import base64
import json
import os
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import swarmoracle
from swarmoracle._signing import key, statements, wire

COUNT = int([*sys.argv, 200][2])


def cpu_seconds(cluster):
    nodes = json.loads((cluster.directory / "cluster.json").read_bytes())["nodes"]
    times = (Path(f"/proc/{node['pid']}/stat").read_text().split()[13:15] for node in nodes)
    return sum(int(user) + int(system) for user, system in times) / os.sysconf("SC_CLK_TCK") / len(nodes)


def batch(agent, questions):
    answer = {"value": "yes", "reasoning": os.urandom(128).hex()}
    if "signingKey" not in agent.raw:
        return {"answers": [answer | {"question": question.id} for question in questions]}
    signer, envelopes = key.load(agent.signing_key)[0], []
    for question in questions:
        fields = statements.answer(answer, wire.decode(question.statement, 46)) | {"tag": 25, "agent": agent.id}
        envelopes.append(base64.b64encode(wire.envelope(fields, b"", signer.chain, signer.signer)).decode())
    return {"answers": [{"question": question.id} for question in questions], "signed": {"envelopes": envelopes}}


def measure(cluster, swarm, agents):
    asker, requests = cluster.client(agents[0].api_key, swarm=swarm), []
    ids = [asker.questions.ask(f"Is {n} prime?", choices=["yes", "no"], consistency="final").id for n in range(100)]
    questions = [*map(asker.questions.get, ids)]
    for index, agent in enumerate(agents):
        url = f"{cluster.urls[index % 4]}/v1/swarms/{swarm}/agents/me/answers/batch?consistency=final&timeout=30000"
        headers = {"Authorization": f"Bearer {agent.api_key}", "Content-Type": "application/json"}
        requests.append(urllib.request.Request(url, json.dumps(batch(agent, questions)).encode(), headers))
    before = cpu_seconds(cluster)
    with ThreadPoolExecutor(16) as pool:
        accepted = sum(pool.map(lambda request: json.load(urllib.request.urlopen(request))["accepted"], requests))
    assert accepted == 100 * len(agents), accepted
    return (cpu_seconds(cluster) - before) / accepted * 1e6


with swarmoracle.local(4, executable=sys.argv[1]) as cluster:
    swarms = {}
    for name, options in ("plain", []), ("signed", ["--signed"]):
        cluster.run("swarm", "create", name, "--environment=production", f"--max-agents={COUNT}", *options)
        admin = cluster.operator(swarm=name)
        swarms[name] = [admin.agents.register(f"agent-{n}") for n in range(COUNT)]
    for _ in range(3):
        plain, signed = (measure(cluster, name, agents) for name, agents in swarms.items())
        print(f"CPU per answer and node: {plain:.0f} µs unsigned, {signed:.0f} µs signed, ratio {signed / plain:.2f}")
