"""Loopback ports that no concurrent test takes while their server is down.

They are below the ephemeral range, and below the range from which `cluster up` chooses. A process
owns a block of ports for as long as it has the first one bound.
"""

import atexit
import random
import socket

BLOCK_SIZE = 10
BASES = range(10_000, 20_000, BLOCK_SIZE)


def reserve_base_port():
    """Returns a value for `--base-port`. The rest of its block is free, and reserved until this process exits."""
    for base in random.SystemRandom().sample(BASES, len(BASES)):
        claim = socket.socket()
        try:
            claim.bind(("127.0.0.1", base))
            for port in range(base + 1, base + BLOCK_SIZE):
                for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM:
                    with socket.socket(type=kind) as probe:
                        probe.bind(("127.0.0.1", port))
        except OSError:
            claim.close()
            continue
        atexit.register(claim.close)
        return base
    raise OSError(f"no block of {BLOCK_SIZE} ports is free from {BASES.start} to {BASES.stop}")


def free_port():
    return reserve_base_port() + 1
