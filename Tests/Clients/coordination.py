"""Locks, watches and typed events of the Python client, on the nodes of SWARMORACLE_API."""

import datetime
import inspect
import time
from concurrent.futures import ThreadPoolExecutor
from itertools import islice

import swarmoracle
from swarmoracle import SwarmOracle


def locks_exclude_each_other_beyond_their_ttl(swarm):
    def increment(_):
        with swarm.locks.hold("counter/lock", ttl_milliseconds=2_000) as lock:
            value = int(swarm.keys.get("counter").value)
            time.sleep(2.5)
            swarm.keys.put("counter", value=str(value + 1))
            return lock.token

    start = swarm.keys.put("counter", value="0").revision
    with ThreadPoolExecutor() as pool:
        tokens = sorted(pool.map(increment, range(2)))
    changes = list(islice(swarm.keys.watch("counter", locks="counter/", after=start, seconds=20), 6))
    assert [change.type for change in changes] == ["lock-granted", "put", "lock-released"] * 2, changes
    assert [changes[0].token, changes[3].token] == tokens and changes[4].value == "2", changes
    for change in changes:
        check_members(change)


def a_revoked_lease_loses_the_lock(swarm):
    try:
        with swarm.locks.hold("revoked") as lock:
            swarm.leases.revoke(lock.lease)
    except swarmoracle.LockLost:
        return
    raise AssertionError("the loss was not reported")


def check_members(event):
    """The types of events are written by hand, so compare them with what a node sends."""
    declared = inspect.get_annotations(type(event))
    sent = {"".join(f"_{c.lower()}" if c.isupper() else c for c in member) for member in event.raw}
    assert type(event) is not swarmoracle.Event and sent <= declared.keys(), (sent - declared.keys(), event)


def events_have_the_declared_members(swarm):
    swarm.memories.remember_many([{"text": "Ann likes tea.", "valid_from": datetime.datetime.now()}])
    deadline = datetime.datetime.now() + datetime.timedelta(seconds=8)
    question = swarm.questions.ask("What is two and two?", deadline=deadline, minimum_answers=1).id
    swarm.answers.submit(question, value="4", confidence=0.9)
    rooms = ["questions", f"question:{question}", f"agent:{swarm.agents.me().id}", "ledger", "cluster", "leaderboard"]
    wanted = {"question:new", "answer:submitted", "consensus:tentative", "consensus:reached", "memory:stored"}
    for event in swarm.events(*rooms, after="0", seconds=60):
        check_members(event)
        if not (wanted := wanted - {event.type}):
            return
    raise AssertionError(f"no events of the types {wanted}")


with SwarmOracle() as client:
    client.token = client.agents.register("Coordinator", "", "custom", consistency="quorum").api_key
    locks_exclude_each_other_beyond_their_ttl(client)
    a_revoked_lease_loses_the_lock(client)
    events_have_the_declared_members(client)
