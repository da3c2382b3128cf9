"""The root of trust that a genesis.json defines (docs/protocol/proofs.md)."""

from __future__ import annotations

from typing import NamedTuple

from .proofs import little_endian, require, require_fields, unhex
from .wire import Fields, blake, write


class Trust(NamedTuple):
    chain: bytes
    validators: list[str]


def trust_of(genesis: Fields) -> Trust:
    """Returns the chain of the genesis's swarm, and its first validators. An invalid one raises one of `FAULTS`."""
    require_fields(genesis, "version cluster createdMilliseconds voters", optional="rules base swarm")
    require(genesis["version"] == 1, "the genesis has version 1")
    voters = sorted(genesis["voters"], key=lambda voter: unhex(voter["node"]))
    cluster = blake("cluster.v1", _encoded_cluster(genesis, voters))
    if (swarm := genesis.get("swarm")) is None:
        swarm_hash = blake("swarm.v1", cluster, b"main")
        validators = [voter["node"] for voter in voters if voter.get("validates", True)]
    else:
        require_fields(swarm, "name nonce rules validators validatorChanges", optional="base")
        validators = sorted(swarm["validators"], key=unhex)
        flags = {"manual": 0, "auto": 1}[swarm["validatorChanges"]] | 2 * ("base" in swarm)
        head = write("text", swarm["name"]) + write("16", swarm["nonce"]) + little_endian(swarm["rules"], 2)
        swarm_hash = blake("swarm.v2", cluster, head, write("*32", validators), bytes([flags]), _encoded_base(swarm))
    return Trust(blake("chain.v1", cluster, swarm_hash[:16]), validators)


def _encoded_cluster(genesis: Fields, voters: list[Fields]) -> bytes:
    """The first byte selects the earliest form that can hold the genesis."""
    if "rules" in genesis:
        form = 5 if "base" in genesis else 4
    elif "base" in genesis:
        form = 3
    else:
        form = 1 if all(voter.get("validates", True) for voter in voters) else 2
    data = bytes([form]) + write("text", genesis["cluster"]) + little_endian(genesis["createdMilliseconds"])
    data += write("var", len(voters))
    for voter in voters:
        require_fields(voter, "node transport api", optional="validates")
        data += unhex(voter["node"]) + write("text", voter["transport"]) + write("text", voter["api"])
        if form > 1:
            data += bytes([voter.get("validates", True)])
    if "rules" in genesis:
        data += little_endian(genesis["rules"], 2)
    return data + _encoded_base(genesis)


def _encoded_base(genesis: Fields) -> bytes:
    if "base" not in genesis:
        return b""
    base = genesis["base"]
    require_fields(base, "chain height root")
    return unhex(base["chain"]) + little_endian(base["height"]) + unhex(base["root"])
