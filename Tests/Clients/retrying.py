"""Retries for the tests of several hosts, which need only the standard library."""

import http.client
import time

FAILURES = (OSError, http.client.HTTPException, AssertionError)


def eventually(probe, seconds=120, pause=0.2):
    """Calls `probe` until it raises none of the FAILURES, and returns its result."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return probe()
        except FAILURES:
            if time.monotonic() > deadline:
                raise
            time.sleep(pause)
