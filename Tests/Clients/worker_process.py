"""One process of an agent, for workers.py. It prints a line when it has started, and one for each call.

    worker_process.py NUMBER [JOURNAL]      agent 0 uses asyncio

A question's text is a number. Agents disagree on every third one until they have debated it.
"""

import asyncio
import os
import signal
import sys
import time

from swarmoracle import AsyncSwarmOracle, Reply, SwarmOracle

NUMBER = int(sys.argv[1])
OPTIONS = {"concurrency": 4, "journal": sys.argv[2] if len(sys.argv) > 2 else None, "background": True}
CALL_SECONDS = 0.05


def answer(question):
    os.write(1, f"{question.id} {question.round}\n".encode())
    # The latency of a model, during which another process could take the same item.
    time.sleep(CALL_SECONDS)
    if question.round:
        return min(position.value for position in [question.own_answer, *question.answers])
    value = "abc"[NUMBER] if int(question.text) % 3 == 0 else "a"
    # No two calls give the same statement.
    return Reply(value, reasoning=f"Process {os.getpid()} thought so at {time.time()}.")


def announce(worker):
    signal.signal(signal.SIGTERM, lambda *_: worker.stop())
    os.write(1, b"started\n")
    return worker


async def serve():
    await announce(await AsyncSwarmOracle().serve(answer, **OPTIONS)).join()


if NUMBER == 0:
    asyncio.run(serve())
else:
    announce(SwarmOracle().serve(answer, **OPTIONS)).join()
