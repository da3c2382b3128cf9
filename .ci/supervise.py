"""Runs a shell command, and fails if it times out or leaves a process behind.

    supervise.py TIMEOUT_SECONDS COMMAND

As a child subreaper (see prctl(2)) it inherits every orphaned descendant, even one in a session of
its own, and no process of anybody else. None of them outlives it.
"""

import contextlib
import ctypes
import os
import signal
import sys
import time
from pathlib import Path

PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36
# A hangup ends the runner, except under nohup, and its end arrives as SIGTERM.
INTERRUPTS = {signal.SIGINT, signal.SIGTERM}
# Time to exit for a process that has just been signalled, by the command or by Ctrl-C.
GRACE_SECONDS = 5
CLEANUP_SECONDS = 30


def descendants(parent: int) -> list[int]:
    children: list[int] = []
    # Processes and threads may exit while they are listed.
    with contextlib.suppress(OSError):
        for task in Path(f"/proc/{parent}/task").iterdir():
            with contextlib.suppress(OSError):
                children += map(int, (task / "children").read_text().split())
    return [pid for child in children for pid in (child, *descendants(child))]


def signal_descendants(number: signal.Signals) -> None:
    for pid in descendants(os.getpid()):
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.kill(pid, number)


def reap(seconds: float, until: int | None = None) -> int | None:
    """Reaps children until `until`, or else the last one, has exited. Returns None on timeout or interrupt."""
    deadline = time.monotonic() + seconds
    signals = {signal.SIGCHLD} | (INTERRUPTS if until else set())
    while True:
        try:
            pid, status = os.waitpid(-1, os.WNOHANG)
        except ChildProcessError:
            return 0
        if pid == until:
            code = os.waitstatus_to_exitcode(status)
            return code if code >= 0 else 128 - code
        if pid == 0:
            received = signal.sigtimedwait(signals, max(0, deadline - time.monotonic()))
            if received is None or received.si_signo in INTERRUPTS:
                return None


def main(timeout_seconds: str, command: str) -> int:
    signal.pthread_sigmask(signal.SIG_BLOCK, INTERRUPTS | {signal.SIGCHLD, signal.SIGHUP})
    libc = ctypes.CDLL(None, use_errno=True)
    for option, value in (PR_SET_CHILD_SUBREAPER, 1), (PR_SET_PDEATHSIG, signal.SIGTERM):
        if libc.prctl(option, ctypes.c_ulong(value), 0, 0, 0) != 0:
            raise OSError(ctypes.get_errno(), "prctl failed")
    # Python and background jobs ignore some signals, which the programs under test would inherit.
    ignored = INTERRUPTS | {signal.SIGPIPE, signal.SIGQUIT, signal.SIGXFSZ}
    shell = ["bash", "-euo", "pipefail", "-c", command]
    child = os.posix_spawnp("bash", shell, os.environ, setsigmask=(), setsigdef=ignored)

    status = reap(float(timeout_seconds), until=child)
    if reap(GRACE_SECONDS) is not None and status is not None:
        return status
    if status is None:
        print(f"failed: interrupted, or not finished within {timeout_seconds} s", flush=True)
    for pid in descendants(os.getpid()):
        with contextlib.suppress(OSError):
            arguments = Path(f"/proc/{pid}/cmdline").read_text(errors="replace").replace("\0", " ")
            print(f"failed: process {pid} is still running: {arguments[:200]}", flush=True)
    if status is None:
        # Scripts remove their directories and packages when they are terminated.
        signal_descendants(signal.SIGTERM)
        signal_descendants(signal.SIGCONT)
        reap(CLEANUP_SECONDS)
    for _ in range(CLEANUP_SECONDS):
        signal_descendants(signal.SIGKILL)
        if reap(1) is not None:
            break
    return 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
