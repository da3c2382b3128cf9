"""A durable record of what a key has signed, which its processes share."""

from __future__ import annotations

import json
import os
import sqlite3
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from uuid import UUID

from .key import Key
from .wire import Fields, decode, encode

RETENTION_SECONDS = 400 * 86_400
"""Longer than any question stays open."""
LOCK_SECONDS = 30.0
_SCHEMA = """
CREATE TABLE IF NOT EXISTS statement (
  signer TEXT NOT NULL, slot TEXT NOT NULL, operation TEXT NOT NULL, body TEXT NOT NULL, expires INTEGER NOT NULL,
  PRIMARY KEY (signer, slot));
CREATE INDEX IF NOT EXISTS statement_expiry ON statement (expires);
"""


def answer_slot(question: UUID) -> str:
    return f"answer-{question}"


def debate_slot(action: str, question: UUID, round: int) -> str:
    return f"{action}-{question}-{round}"


class Journal:
    """An SQLite file with the first answer, revision or vote for each slot. Its errors are `sqlite3.Error`."""

    def __init__(self, path: str | os.PathLike[str], key: Key) -> None:
        self._path = Path(path).expanduser().resolve()
        # The other formats are directories. `agent run` creates its own when it first starts.
        if self._path.is_dir() or self._path.suffix == ".pending":
            raise ValueError(
                f"{self._path} is a directory or ends in .pending, like the journals of the JavaScript SDK and"
                " agent run; all processes of a key must use the same SDK and journal"
            )
        # A restored swarm has another chain, and needs new signatures.
        self._signer = f"{key.chain.hex()}-{key.id}"
        # Closing a descriptor of an existing file would release the locks that other threads hold on it.
        if not self._path.exists():
            # It holds answers that are not revealed yet.
            self._path.touch(0o600)
        with self._transaction() as database:
            database.executescript(_SCHEMA)

    def body(self, question: str, round: int) -> Fields | None:
        """Returns the request of the answer, in round 0, or of the revision that was signed."""
        slot = debate_slot("revisions", UUID(question), round) if round else answer_slot(UUID(question))
        with self._transaction() as database:
            query = "SELECT body FROM statement WHERE signer = ? AND slot = ?"
            row = database.execute(query, (self._signer, slot)).fetchone()
        return None if row is None else dict(json.loads(row[0]))

    def has_voted(self, question: str, round: int) -> bool:
        with self._transaction() as database:
            query = "SELECT 1 FROM statement WHERE signer = ? AND slot = ?"
            slot = debate_slot("votes", UUID(question), round)
            return database.execute(query, (self._signer, slot)).fetchone() is not None

    def claim(self, fields: Fields, body: Fields) -> tuple[Fields, Fields]:
        """Returns the first statement for a slot and its request, once they are on disk."""
        slot, now = fields["slot"], int(time.time())
        entry = self._signer, slot, encode(fields).hex(), json.dumps(body), now + RETENTION_SECONDS
        with self._transaction() as database:
            database.execute("DELETE FROM statement WHERE expires < ?", (now,))
            database.execute("INSERT OR IGNORE INTO statement VALUES (?, ?, ?, ?, ?)", entry)
            query = "SELECT operation, body FROM statement WHERE signer = ? AND slot = ?"
            operation, first_body = database.execute(query, (self._signer, slot)).fetchone()
        return decode(operation, fields["tag"]) | {"slot": slot}, json.loads(first_body)

    def release(self, fields: Fields) -> None:
        """Frees the slot of a statement that provably can never count."""
        with self._transaction() as database:
            query = "DELETE FROM statement WHERE signer = ? AND slot = ? AND operation = ?"
            database.execute(query, (self._signer, fields["slot"], encode(fields).hex()))

    @contextmanager
    def _transaction(self) -> Iterator[sqlite3.Connection]:
        # A file that was deleted must not be replaced by an empty one.
        uri = f"{self._path.as_uri()}?mode=rw"
        with closing(sqlite3.connect(uri, LOCK_SECONDS, isolation_level="IMMEDIATE", uri=True)) as database:
            # A commit deletes the rollback journal. Only this level also syncs the directory.
            database.execute("PRAGMA synchronous = EXTRA")
            database.execute("PRAGMA fullfsync = ON")
            with database:
                yield database
