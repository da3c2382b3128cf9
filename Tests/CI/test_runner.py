"""Tests the runner and the supervisor in a copy of .ci with stages of their own."""

import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
STAGES = """
PHASES = [
    Phase(1, [Stage("packages", "true", SAME), Stage("build", "test ! -e broken", SAME, is_prerequisite=True)]),
    Phase(1, [
        Stage("fails", "false | cat; true", SAME),
        Stage("hangs", "echo $$ >fifo; exec sleep 600"),
        Stage("tiered", 'echo "smoke=${SMOKE:-} $PROGRAM"', SMOKE),
        Stage("unable", "echo no namespaces; exit 77", SAME),
        Stage("leaks", "(env -i setsid sleep 600 & echo $! >pid)"),
        Stage("slow", "sleep 600", timeout_minutes=0),
    ]),
]
"""


class Runner(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / ".ci", self.home / ".ci")
        with (self.home / ".ci/stages.py").open("a") as stages:
            stages.write(STAGES)

    def start(self, line):
        command = [sys.executable, self.home / ".ci/runner.py", *line.split()]
        return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def output(self, process, status):
        output, _ = process.communicate(timeout=120)
        self.assertEqual(process.returncode, status, output)
        return output

    def test_a_failure_fails_the_run_and_later_stages_still_run(self):
        output = self.output(self.start(""), 1)
        self.assertRegex(output, r"fails +FAILED.*\ntiered +passed.*\nunable +skipped.*\ntotal +FAILED")
        self.assertIn("Only in .ci/full: hangs leaks slow", output)

    def test_a_skipped_stage_is_listed_with_its_reason(self):
        self.assertRegex(self.output(self.start("unable"), 0), r"no namespaces\ntotal +passed.*\nSkipped: unable\n")

    def test_each_tier_has_its_command(self):
        self.assertIn("smoke=1 /", self.output(self.start("tiered"), 0))
        self.assertIn("smoke= /", self.output(self.start("--full tiered"), 0))

    def test_no_stage_tests_a_stale_executable(self):
        (self.home / "broken").touch()
        self.assertRegex(self.output(self.start("tiered"), 1), "tiered +skipped +0  build failed")
        self.assertIn("smoke=1 /bin/true", self.output(self.start("tiered --program /bin/true"), 0))

    def test_a_wrong_name_runs_nothing(self):
        self.assertIn("no stage other", self.output(self.start("tiered other"), 2))
        self.assertIn("only in .ci/full", self.output(self.start("leaks"), 2))
        self.assertFalse((self.home / ".build").exists())

    def test_a_leaked_daemon_fails_its_stage_and_is_killed(self):
        self.assertIn("is still running: sleep 600", self.output(self.start("--full leaks"), 1))
        self.assertRaises(ProcessLookupError, os.kill, int((self.home / "pid").read_text()), 0)

    def test_a_stage_times_out(self):
        self.assertIn("not finished within 0 s", self.output(self.start("--full slow"), 1))

    def test_an_interrupt_stops_the_stages_and_prints_the_table(self):
        os.mkfifo(self.home / "fifo")
        runner = self.start("--full hangs tiered")
        pid = int((self.home / "fifo").read_text())
        runner.send_signal(signal.SIGTERM)
        self.assertRegex(self.output(runner, 1), r"hangs +FAILED.*\ntiered +skipped +0  interrupted")
        self.assertRaises(ProcessLookupError, os.kill, pid, 0)
