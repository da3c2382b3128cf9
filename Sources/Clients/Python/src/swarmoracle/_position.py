"""Positions: what a client has written or seen, in a form that every node understands."""

from __future__ import annotations

from base64 import urlsafe_b64decode, urlsafe_b64encode


def joined(old: str | None, new: str) -> str:
    """The position that has everything of both: writes at the same time are told of one by one.
    Of a form that this client does not know the new one is taken as it is."""
    if old is None or old == new:
        return new
    if new.startswith("s"):
        swarm, _, rest = new.partition(".")
        return f"{swarm}.{joined(old.partition('.')[2], rest)}" if old.startswith(f"{swarm}.") else new
    try:
        lanes, height, revision = _parts(old)
        others, other_height, other_revision = _parts(new)
    except ValueError:
        return new
    for lane, number in others.items():
        lanes[lane] = max(number, lanes.get(lane, 0))
    text = b"".join(lane + _variable(lanes[lane]) for lane in sorted(lanes))
    parts = [f"l{urlsafe_b64encode(text).decode().rstrip('=')}"] if lanes else []
    parts += [f"h{value}" for value in [max(height, other_height)] if value]
    parts += [f"r{value}" for value in [max(revision, other_revision)] if value]
    return ".".join(parts) or "0"


def _parts(position: str) -> tuple[dict[bytes, int], int, int]:
    lanes: dict[bytes, int] = {}
    numbers = {"h": 0, "r": 0}
    for part in position.split(".") if position != "0" else []:
        if part[:1] == "l":
            lanes = _lanes(urlsafe_b64decode(part[1:] + "=" * (-len(part[1:]) % 4)))
        elif part[:1] in numbers:
            numbers[part[0]] = int(part[1:])
        else:
            raise ValueError(f"{part!r} is no part of a position that this client knows")
    return lanes, numbers["h"], numbers["r"]


def _lanes(data: bytes) -> dict[bytes, int]:
    lanes: dict[bytes, int] = {}
    place = 0
    while place < len(data):
        lane, place, number, shift = data[place : place + 6], place + 6, 0, 0
        while True:
            if place >= len(data):
                raise ValueError("the lanes are cut short")
            byte, place = data[place], place + 1
            number |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                break
        lanes[lane] = number
    return lanes


def _variable(number: int) -> bytes:
    data = bytearray()
    while number >= 0x80:
        data.append(number & 0x7F | 0x80)
        number >>= 7
    data.append(number)
    return bytes(data)
