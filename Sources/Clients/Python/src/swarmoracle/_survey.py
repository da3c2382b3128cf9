"""Probes of a client's nodes, to find one that serves more."""

from __future__ import annotations

import random
import threading
import time
from collections.abc import Mapping
from typing import Any

import httpx2

from ._failover import Offer, Survey
from ._process import ProcessLocal
from ._retry import Nodes

SECONDS = 1.5
NODES_MAX = 16


class Surveyor:
    """Makes one survey at a time, which serves all the calls that wait for it."""

    def __init__(self, nodes: Nodes, options: Mapping[str, Any]) -> None:
        self._nodes = nodes
        self._options = options
        self._lock = ProcessLocal(threading.Lock)
        self._last: Survey | None = None

    def survey(self, current: int, since: float) -> Survey:
        """Returns a survey that has ended after `since`. It blocks for at most two."""
        with self._lock.get():
            if self._last is None or self._last.ended_at <= since:
                self._last = self._probe_all(current)
            return self._last

    def _probe_all(self, current: int) -> Survey:
        others = [node for node in range(len(self._nodes.urls)) if node != current]
        chosen = [current, *random.sample(others, min(len(others), NODES_MAX - 1))]
        offers: dict[int, Offer | None] = {}
        with httpx2.Client(**self._options, timeout=SECONDS) as http:
            started_at = time.monotonic()
            threads = [threading.Thread(target=self._probe, args=(http, node, offers), daemon=True) for node in chosen]
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join(max(started_at + SECONDS - time.monotonic(), 0))
            return Survey(dict(offers), started_at, time.monotonic())

    def _probe(self, http: httpx2.Client, node: int, offers: dict[int, Offer | None]) -> None:
        url = self._nodes.urls[node] + self._nodes.scoped("/ready")
        try:
            with http.stream("GET", url, headers={"X-Require": "local"}) as response:
                if response.status_code < 500:
                    offers[node] = Offer.parse(response.headers.get("X-Serves"))
        except (httpx2.HTTPError, RuntimeError):
            pass  # A node that does not respond before the survey ends is no candidate.
