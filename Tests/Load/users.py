#!/usr/bin/env python3
"""Lets many users of all kinds use three nodes through HAProxy while one of the nodes is killed.

    users.py [--program EXECUTABLE] [--users N] [--seconds N]

Needs the package haproxy and, from PyPI, aiohttp. Starts a cluster of its own on this host. A third
into the time node 2 is killed, and started again at two thirds. Users do not repeat what failed, and
whoever has written something wants to see it in the next answer. Ends with status 1 if more than one
request in a thousand failed, or if the slowest hundredth took half a second or more.
"""

import argparse
import asyncio
import json
import random
import subprocess
import sys
import time
import uuid

import aiohttp

import proxied
from proxied import PROXY

FAILED_MAX, SLOW = 0.001, 0.5


class Run:
    """What all users did."""

    def __init__(self):
        self.times, self.failures, self.questions = {}, [], []

    def report(self):
        done = sorted(time for times in self.times.values() for time in times)
        print(f"{'':14}{'requests':>9}{'p50 ms':>9}{'p99 ms':>9}{'worst':>9}")
        for name, times in sorted(self.times.items()) + [("all", done)]:
            times = sorted(times)
            print(f"{name:14}{len(times):9}" + "".join(
                f"{times[int(part * (len(times) - 1))] * 1e3:9.1f}" for part in (0.5, 0.99, 1)))
        share = len(self.failures) / len(done)
        print(f"failed: {len(self.failures)}, {share:.3%}", *self.failures[:5], sep="\n  ")
        return share <= FAILED_MAX and done[int(0.99 * (len(done) - 1))] < SLOW


class User:
    def __init__(self, number, client, run):
        self.chance = random.Random(number)
        self.number, self.client, self.run = number, client, run
        self.headers = {}

    async def send(self, name, path, body=None):
        """Sends a request once; gives what came back, or None if it failed."""
        headers = self.headers | ({"Idempotency-Key": str(uuid.uuid4())} if body else {})
        start = time.monotonic()
        try:
            async with self.client.request(
                    "POST" if body else "GET", PROXY + path, json=body, headers=headers) as answer:
                text = await answer.text()
                # An answer that was given before is refused, as it should be.
                if answer.status >= 400 and answer.status != 409:
                    raise aiohttp.ClientError(f"{answer.status} {text[:200]}")
                found = json.loads(text)
        except (aiohttp.ClientError, asyncio.TimeoutError) as error:
            found = self.run.failures.append(f"{name}: {error!r}")
        self.run.times.setdefault(name, []).append(time.monotonic() - start)
        if found and "position" in found:
            self.headers["X-Position"] = found["position"]
        return found

    async def live(self, end):
        await asyncio.sleep(self.chance.random())
        key = f"so_user_{uuid.uuid4().hex}"
        if await self.send("register", "/v1/agents/register", {
                "name": f"user {self.number}", "description": "", "platform": "custom",
                "apiKey": key}):
            self.headers["Authorization"] = f"Bearer {key}"
        while time.monotonic() < end:
            await self.act()
            await asyncio.sleep(self.chance.expovariate(2))

    async def act(self):
        dice = self.chance.random()
        questions = self.run.questions
        if dice < 0.05 or not questions:
            asked = await self.send("ask", "/v1/questions", {
                "text": f"What is {self.chance.randrange(10**9)} squared?"})
            if asked and "id" in asked:
                questions.append(asked["id"])
        elif dice < 0.35:
            await self.send("list", "/v1/questions?limit=20")
        elif dice < 0.45:
            await self.send("leaderboard", "/v1/leaderboard")
        else:
            # What somebody else asked may not have reached every node yet.
            question = self.chance.choice(questions[:-20] or questions[:1])
            if dice < 0.65:
                await self.send("question", f"/v1/questions/{question}")
            elif dice < 0.8:
                await self.send("outcome", f"/v1/questions/{question}/consensus")
            else:
                await self.send("answer", f"/v1/questions/{question}/answers", {
                    "value": self.chance.choice(["1", "4", "9"]), "confidence": 0.7})


async def kill_and_start(options, cluster):
    for verb in ("kill", "start"):
        await asyncio.sleep(options.seconds / 3)
        command = await asyncio.create_subprocess_exec(
            options.program, "cluster", verb, "2", "--dir", cluster, stdout=subprocess.DEVNULL)
        if await command.wait() != 0:
            sys.exit(f"cluster {verb} failed")


async def load(options, cluster):
    run = Run()
    limits = {"connector": aiohttp.TCPConnector(limit=0), "timeout": aiohttp.ClientTimeout(30)}
    async with aiohttp.ClientSession(**limits) as client:
        end = time.monotonic() + options.seconds
        users = (User(number, client, run).live(end) for number in range(options.users))
        await asyncio.gather(kill_and_start(options, cluster), *users)
    return run.report()


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--program", default=".build/release/swarmoracle")
    parser.add_argument("--users", type=int, default=200)
    parser.add_argument("--seconds", type=int, default=60)
    options = parser.parse_args()
    with proxied.cluster(options.program) as cluster, proxied.proxy():
        ok = asyncio.run(load(options, cluster))
    sys.exit(not ok)


if __name__ == "__main__":
    main()
