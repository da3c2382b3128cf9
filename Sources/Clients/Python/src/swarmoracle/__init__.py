"""The Python SDK for SwarmOracle: `SwarmOracle`, and `AsyncSwarmOracle` for asyncio.

with SwarmOracle(["http://127.0.0.1:8001", "http://127.0.0.1:8002"], token=...) as swarm:
    question = swarm.questions.ask("What is the capital of Australia?")
    print(swarm.outcome(question.id).answer)
"""

from . import _generated
from ._client import AsyncSwarmOracle, SwarmOracle
from ._errors import ClientClosed, Compacted, LockLost, SwarmOracleError, Unreachable
from ._errors import Inconclusive, OutcomeTimeout, VerificationFailure
from ._events import AsyncEventStream, EventStream
from ._generated import *  # noqa: F403: results and errors
from ._local import LocalCluster, local
from ._locks import HeldLock
from ._model import Event, Model
from ._shards import shard
from ._work import Assignment, Position, Reply
from ._workers import AsyncWorker, Worker

__all__ = [
    "Assignment",
    "AsyncEventStream",
    "AsyncSwarmOracle",
    "AsyncWorker",
    "ClientClosed",
    "Compacted",
    "Event",
    "EventStream",
    "HeldLock",
    "Inconclusive",
    "LocalCluster",
    "LockLost",
    "Model",
    "OutcomeTimeout",
    "Position",
    "Reply",
    "SwarmOracle",
    "SwarmOracleError",
    "Unreachable",
    "VerificationFailure",
    "Worker",
    "local",
    "shard",
]
__all__ += _generated.__all__
__version__ = "0.11.0"
