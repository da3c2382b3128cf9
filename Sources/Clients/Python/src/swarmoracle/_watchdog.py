"""A process that stops a local cluster when its owner exits, even by SIGKILL."""

from __future__ import annotations

import fcntl
import os
import subprocess
import time
from pathlib import Path

from ._errors import SwarmOracleError

# A shell, so that it survives `pkill python`. It waits for the end of a pipe to which nobody writes.
# `cluster down` cannot find the nodes of a deleted directory, hence the search by command line.
_SCRIPT = r"""
trap '' HUP INT TERM
read -r _
"$1" cluster down --dir "$2"
for pid in $(grep -lzF -e "$2/node-" /proc/[0-9]*/cmdline | cut -d/ -f3); do
  case "$(tr '\0' '\n' <"/proc/$pid/cmdline" | sed 1d)" in
    "$(printf 'node\nstart\n--dir\n%s/node-' "$2")"*) kill -KILL "$pid" ;;
  esac
done
[ "$3" = keep ] || rm -rf -- "$2"
"""
# The time for the watchdog of a previous owner to stop its nodes, even paused ones.
_LOCK_SECONDS = 15.0
_active: set[Watchdog] = set()


class Watchdog:
    """Owns a cluster directory until `lifeline` is closed in every process that has it."""

    def __init__(self, executable: str, directory: Path, is_temporary: bool) -> None:
        with open(directory / "owner.lock", "w") as lock:
            _acquire(lock.fileno(), directory)
            if _has_running_nodes(directory):
                raise SwarmOracleError(f"{directory} has running nodes; stop them with swarmoracle cluster down")
            reader, self.lifeline = os.pipe()
            _active.add(self)
            disposal = "remove" if is_temporary else "keep"
            try:
                self._process = subprocess.Popen(
                    ["/bin/sh", "-c", _SCRIPT, "watchdog", executable, directory, disposal],
                    stdin=reader,
                    stdout=subprocess.DEVNULL,
                    stderr=subprocess.DEVNULL,
                    pass_fds=[lock.fileno()],
                    cwd="/",
                    env={"PATH": f"{os.defpath}:{os.environ.get('PATH', '')}"},
                    start_new_session=True,
                )
            except BaseException:
                self.release()
                raise
            finally:
                os.close(reader)

    @property
    def is_active(self) -> bool:
        return self in _active

    def release(self) -> None:
        """Closes this process's copy of the lifeline."""
        _active.remove(self)
        os.close(self.lifeline)

    def stop(self) -> None:
        """Returns once the nodes have stopped."""
        self.release()
        self._process.wait()


def _acquire(lock: int, directory: Path) -> None:
    deadline = time.monotonic() + _LOCK_SECONDS
    while True:
        try:
            return fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            if time.monotonic() > deadline:
                raise SwarmOracleError(f"{directory} is in use by another local cluster") from None
            time.sleep(0.02)


def _has_running_nodes(directory: Path) -> bool:
    for process in Path("/proc").glob("[0-9]*"):
        try:
            arguments = os.fsdecode((process / "cmdline").read_bytes()).split("\0")
            if arguments[1:3] == ["node", "start"] and any(
                (process / "cwd" / argument).resolve().parent == directory for argument in arguments[3:]
            ):
                return True
        except OSError:
            # It has exited, or belongs to another user.
            continue
    return False


def _release_all() -> None:
    for watchdog in list(_active):
        watchdog.release()


# A forked child must not keep its parent's clusters alive.
os.register_at_fork(after_in_child=_release_all)
