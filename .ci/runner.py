"""Runs the stages of stages.py, and ends with a table of their results and times."""

import argparse
import os
import signal
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

from stages import PHASES, Phase, Stage

ROOT = Path(__file__).resolve().parents[1]
LOGS = Path(".build/ci")
# As in Automake. The stage's last line of output gives the reason.
SKIP_STATUS = 77
SHOWN_LINES = 200


@dataclass(frozen=True)
class Result:
    verdict: str
    seconds: float = 0
    detail: str = ""


class Job:
    """A running stage."""

    def __init__(self, stage: Stage, command: str) -> None:
        self.stage, self.log, self.started = stage, LOGS / f"{stage.name}.log", time.monotonic()
        print(f"==> {stage.name}: started, log in {self.log}", flush=True)
        supervised = [sys.executable, ".ci/supervise.py", str(stage.timeout_minutes * 60), command]
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(supervised, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def finish(self) -> Result:
        status, seconds = self.process.wait(), time.monotonic() - self.started
        lines = self.log.read_text(errors="replace").splitlines() or [""]
        if status == 0:
            result = Result("passed", seconds)
        elif status == SKIP_STATUS:
            result = Result("skipped", seconds, lines[-1])
        else:
            result = Result("FAILED", seconds, str(self.log))
        print(f"==> {self.stage.name}: {result.verdict} after {seconds:.0f} s")
        print(*lines[-SHOWN_LINES:], sep="\n", flush=True)
        return result


class Run:
    """The selected stages' commands and results. A failure stops the run only in a prerequisite."""

    def __init__(self, commands: dict[str, str]) -> None:
        self.commands = commands
        self.results: dict[str, Result] = {}
        self.jobs: dict[int, Job] = {}
        self.stop_reason = ""

    def interrupt(self, *_: object) -> None:
        self.stop_reason = "interrupted"
        for pid in self.jobs:
            os.kill(pid, signal.SIGTERM)

    def run(self, phase: Phase) -> None:
        for stage in phase.stages:
            if stage.name not in self.commands:
                continue
            if len(self.jobs) == phase.concurrency:
                self.finish_one()
            if self.stop_reason:
                self.results[stage.name] = Result("skipped", detail=self.stop_reason)
                continue
            job = Job(stage, self.commands[stage.name])
            self.jobs[job.process.pid] = job
            if self.stop_reason:
                self.interrupt()
        while self.jobs:
            self.finish_one()

    def finish_one(self) -> None:
        exited = os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)
        assert exited is not None
        if (job := self.jobs.pop(exited.si_pid, None)) is None:
            # An inherited child, or an orphan if this is a container's first process.
            os.waitpid(exited.si_pid, 0)
            return
        result = self.results[job.stage.name] = job.finish()
        if job.stage.is_prerequisite and result.verdict != "passed":
            self.stop_reason = self.stop_reason or f"{job.stage.name} failed"

    def report(self, seconds: float) -> bool:
        """Prints the table, and returns whether the run has passed."""
        has_passed = not self.stop_reason and all(result.verdict != "FAILED" for result in self.results.values())
        rows = [(name, self.results[name]) for name in self.commands]
        print(f"\n{'Stage':18}{'Result':8}{'Seconds':>8}")
        for name, result in [*rows, ("total", Result("passed" if has_passed else "FAILED", seconds))]:
            print(f"{name:18}{result.verdict:8}{result.seconds:8.0f}  {result.detail}".rstrip())
        print("Skipped:", " ".join(name for name, result in rows if result.verdict == "skipped") or "none")
        return has_passed


def main() -> int:
    parser = argparse.ArgumentParser(prog=".ci/full" if "--full" in sys.argv else ".ci/run")
    parser.add_argument("stages", nargs="*", metavar="STAGE", help="default: all")
    parser.add_argument("--list", action="store_true", help="print the stages and their commands")
    parser.add_argument("--program", metavar="EXECUTABLE", help="the $PROGRAM of the stages; skips the build stage")
    parser.add_argument("--full", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_intermixed_args()

    stages = {stage.name: stage for phase in PHASES for stage in phase.stages}
    tier = {name: stage.command(options.full) for name, stage in stages.items() if options.full or stage.quick}
    for name in options.stages:
        if name not in tier:
            parser.error(f"{name} runs only in .ci/full" if name in stages else f"no stage {name}; see --list")
    if options.program and not (os.path.isfile(options.program) and os.access(options.program, os.X_OK)):
        parser.error(f"{options.program} is not an executable")
    selected = {"packages", *(options.stages or tier)}
    if options.program:
        selected.discard("build")
    elif any("$PROGRAM" in tier[name] for name in selected):
        selected.add("build")
    commands = {name: command for name, command in tier.items() if name in selected}
    if options.list:
        print(*(f"{name:18}{command}" for name, command in commands.items()), sep="\n")
        return 0

    os.environ["PROGRAM"] = os.path.abspath(options.program or ROOT / ".build/release/swarmoracle")
    # These would shorten or redirect checks without a trace in the table.
    for variable in "SMOKE", "ONLY", "UPDATE_GOLDEN", "SWARMORACLE_API", "SWARMORACLE_TOKEN":
        os.environ.pop(variable, None)
    os.chdir(ROOT)
    LOGS.mkdir(parents=True, exist_ok=True)
    run, started = Run(commands), time.monotonic()
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, run.interrupt)
    for phase in PHASES:
        run.run(phase)
    has_passed = run.report(time.monotonic() - started)
    if not options.full and not options.stages:
        print("Only in .ci/full:", *(name for name in stages if name not in tier))
    return 0 if has_passed else 1


if __name__ == "__main__":
    sys.exit(main())
