"""The choice among the swarms that `swarm create --shards` makes."""

_MASK = (1 << 64) - 1


def shard(name: str, key: str, count: int) -> str:
    """Returns the swarm that holds a key, such as `orders-2`. All SDKs choose the same one.

    It is the jump consistent hash (Lamping and Veach, 2014) of the key's FNV-1a hash.
    """
    if count < 1:
        raise ValueError(f"the number of shards must be positive, not {count}")
    state = 0xCBF29CE484222325
    for byte in key.encode():
        state = (state ^ byte) * 0x100000001B3 & _MASK
    bucket = jump = 0
    while jump < count:
        bucket = jump
        state = (state * 2862933555777941757 + 1) & _MASK
        jump = ((bucket + 1) << 31) // ((state >> 33) + 1)
    return f"{name}-{bucket}"
