"""A rolling upgrade under load from an earlier release, whose executable is in PREVIOUS.

    PREVIOUS=EXECUTABLE Tests/Clients/suite.sh EXECUTABLE upgrade
"""

import itertools
import json
import os
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

import swarmoracle
from local_cluster import PROGRAM, eventually, run_cluster
from swarmoracle import SwarmOracle, SwarmOracleError

PREVIOUS = os.path.realpath(os.environ["PREVIOUS"])
NODES = range(1, 5)


class Writer:
    """Writes questions, answers, memories and keys, and keeps what was acknowledged. The SDK must hide every fault."""

    def __init__(self, cluster, swarm, node, level):
        self.swarm, self.level, self.written = swarm, level, []
        self.asker, self.agent = (cluster.agent(name, node=node, swarm=swarm) for name in ("asker", "agent"))
        self.operator = cluster.operator(node=node)

    def run(self, stop):
        while not stop.is_set():
            text = f"{self.swarm}-{self.level}-{len(self.written)}"
            question = self.asker.questions.ask(text, minimum_answers=1, close_after_answers=1, consistency="final").id
            self.agent.answers.submit(question, value=text, consistency=self.level)
            memory = self.agent.memories.remember(text, consistency=self.level).id
            self.operator.keys.put(text, value=text)
            self.written.append((text, question, memory))


class Jury:
    """A panel whose consultation has drafts that differ only by an empty field."""

    DRAFTS = '{"a":1,"b":null}', '{"a":1,"b":null}', '{"a":1}'

    def __init__(self, name, asker, members):
        self.asker = asker
        asker.panels.put(name, members=[member.agents.me().id for member in members], decide="vote")
        chat = {"messages": [{"role": "user", "content": "JSON?"}], "response_format": {"type": "json_object"}}
        self.id = asker.consultations.create(panel=name, chat=chat, ask_everyone=True, wait_milliseconds=0).id
        for member, draft in zip(members, self.DRAFTS, strict=True):
            eventually(lambda member=member: member.consultations.task(self.id, 0), ignoring=SwarmOracleError)
            member.consultations.contribute(self.id, 0, value=draft)
        asker.consultations.get(self.id, wait_milliseconds=30_000)

    def grades(self):
        result = self.asker.consultations.resolve(self.id, value=self.DRAFTS[2]).raw
        return [member["correct"] for member in result["members"]]


class Upgrade(unittest.TestCase):
    def test_no_acknowledged_write_is_lost(self):
        self.cluster = self.enterContext(swarmoracle.local(len(NODES), executable=PREVIOUS))
        self.cluster.run("swarm", "create", "other", "--environment=production")
        kinds = itertools.product(["main", "other"], ["local", "quorum", "final"])
        writers = [Writer(self.cluster, swarm, n % 4 + 1, level) for n, (swarm, level) in enumerate(kinds)]
        pool, stop = self.enterContext(ThreadPoolExecutor(len(writers))), threading.Event()
        self.addCleanup(stop.set)
        self.cluster.run("swarm", "create", "court", "--signed")
        juries = self.juries("later")
        graded_juries = self.juries("earlier")
        grades = [jury.grades() for jury in graded_juries]
        jobs = [pool.submit(writer.run, stop) for writer in writers]

        for node in NODES:
            self.await_progress(writers, jobs)
            self.cluster.run("cluster", "kill" if node % 2 else "stop", node)
            self.await_progress(writers, jobs)
            pid = run_cluster(self.cluster.directory, "start", str(node))[node - 1]["pid"]
            self.assertEqual(os.readlink(f"/proc/{pid}/exe"), PROGRAM)
        self.check_signed_swarm()
        self.await_progress(writers, jobs)
        for swarm in "court", "other":
            head = self.cluster.operator(swarm=swarm).ledger.head
            eventually(lambda head=head: head().rules >= 9)
        self.assertEqual([jury.grades() for jury in juries], [[True] * 3] * 2)
        self.assertEqual([jury.grades() for jury in graded_juries], grades, "a repeated truth changes nothing")
        stop.set()
        for writer, job in zip(writers, jobs, strict=True):
            job.result()
            self.check(writer)
        print(f"{4 * sum(len(writer.written) for writer in writers)} writes were read back from each node")

    def juries(self, name):
        names = [f"{name}-{role}" for role in ("foreman", "one", "two", "three")]
        keys = [self.cluster.operator(swarm="court").agents.register(agent).signing_key for agent in names]
        signing = [self.enterContext(SwarmOracle(self.cluster.urls, signing_key=key)) for key in keys]
        plain = [self.cluster.agent(agent, swarm="other") for agent in names]
        return [Jury(name, asker, members) for asker, *members in (signing, plain)]

    def await_progress(self, writers, jobs):
        goals = [len(writer.written) + 10 for writer in writers]
        for writer, job, goal in zip(writers, jobs, goals, strict=True):
            eventually(lambda writer=writer, job=job, goal=goal: job.done() or len(writer.written) >= goal)
            if job.done():
                job.result()

    def check(self, writer):
        for node in NODES:
            client = self.cluster.client(writer.agent.token, node=node, failover=False, swarm=writer.swarm)
            operator = self.cluster.operator(node=node, failover=False)
            for text, question, memory in writer.written:
                self.assertEqual(client.outcome(question).winner, text)
                self.assertEqual((client.memories.get(memory).text, operator.keys.get(text).value), (text, text))

    def check_signed_swarm(self):
        """The protocol version rises, and the earlier verifier reads a receipt that uses no new setting."""
        create = [PROGRAM, "swarm", "create", "shared", "--signed", "--dir", self.cluster.directory]
        eventually(lambda: subprocess.run(create, stdout=subprocess.DEVNULL).returncode == 0)
        keys = [self.cluster.operator(swarm="shared").agents.register(name).signing_key for name in ("asker", "member")]
        asker, member = (self.enterContext(SwarmOracle(self.cluster.urls, signing_key=key)) for key in keys)
        asker.panels.put("swarm", members=[member.agents.me().id])
        consultation = asker.consultations.create(text="Is 7 prime?").id
        eventually(lambda: member.consultations.task(consultation, 0), ignoring=SwarmOracleError)
        member.consultations.contribute(consultation, 0, value="yes")
        self.assertTrue(asker.consultations.get(consultation, wait_milliseconds=30_000).conclusive)
        genesis = next(self.cluster.directory.glob("node-1/data/swarms/shared-*/genesis.json"))
        receipt = json.dumps(asker.consultations.receipt(consultation).raw).encode()
        subprocess.run([PREVIOUS, "verify-proof", "-", "--genesis", genesis], input=receipt, check=True)


if __name__ == "__main__":
    unittest.main()
