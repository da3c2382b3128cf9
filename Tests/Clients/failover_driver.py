"""The Python SDK's part of the table in failover.py, which describes the protocol."""

import logging
import sys
import threading
from concurrent.futures import Future

from swarmoracle import SwarmOracle

NAME = sys.argv[1]
QUESTION = Future()
END_OF_INPUT = threading.Event()


def say(line):
    sys.stdout.write(f"{line}\n")
    sys.stdout.flush()


class Moves(logging.Handler):
    def emit(self, record):
        if record.msg.startswith("failed over"):
            say(f"moved {record.threadName}")


def await_fault():
    say("ready")
    return QUESTION.result()


def write(swarm, level):
    await_fault()
    return swarm.questions.ask("Is this written?", consistency=level).id


def stream(swarm):
    with swarm.events("questions") as events:
        say("ready")
        return next(event.question for event in events if event.type == "question:new")


def watch(swarm):
    with swarm.keys.watch("question") as changes:
        say("ready")
        return next(changes).value


def lock(swarm):
    with swarm.locks.hold(NAME, ttl_milliseconds=9_000):
        question = await_fault()
        END_OF_INPUT.wait()
    return question


def run(call, body):
    try:
        with SwarmOracle() as swarm:
            swarm.agents.me()
            say(f"done {call} {body(swarm)}")
    except Exception as error:
        say(f"failed {call} {error!r}")


CALLS = {"read": lambda swarm: swarm.questions.get(await_fault()).id, "stream": stream, "watch": watch, "lock": lock}
CALLS |= {level: lambda swarm, level=level: write(swarm, level) for level in ("local", "quorum", "final")}
CALLS["default"] = lambda swarm: write(swarm, None)
logging.getLogger("swarmoracle").addHandler(Moves())
for name, function in CALLS.items():
    threading.Thread(target=run, args=(name, function), name=name).start()
QUESTION.set_result(sys.stdin.readline().strip())
sys.stdin.read()
END_OF_INPUT.set()
