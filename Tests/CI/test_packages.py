"""Tests which packages the README's commands install."""

import re
import subprocess
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
INSTALL = ROOT / "configs/install-packages"


def packages(options):
    return set(subprocess.check_output([INSTALL, "--list", *options.split()], text=True).split())


class Packages(unittest.TestCase):
    def setUp(self):
        commands = re.findall(r"^configs/install-packages(.*?)&& (.*)", (ROOT / "README.md").read_text(), re.MULTILINE)
        self.demo, self.tests = (packages(options) for options, _ in commands)
        self.test_command = commands[1][1].partition("#")[0].strip()

    def test_each_command_has_its_own_packages_and_the_default_covers_both(self):
        self.assertIn("aspell-en", self.demo - self.tests)
        self.assertIn("groff-base", self.tests - self.demo)
        self.assertLessEqual(self.demo | self.tests, packages(""))

    def test_no_default_package_has_a_service(self):
        files = subprocess.check_output(["dpkg-query", "--listfiles", *packages("")], text=True)
        self.assertEqual(re.findall(r".*/(?:systemd/system|init\.d)/.+", files), [])

    def test_ci_runs_the_test_command_of_the_readme(self):
        self.assertIn(f'{self.test_command} "$@"', (ROOT / ".ci/test").read_text())

    def test_a_wrong_option_lists_the_groups(self):
        for options in ["--for", "other"], ["--for"], ["--demo"], ["demo"]:
            done = subprocess.run([INSTALL, *options], capture_output=True, text=True)
            self.assertEqual(done.returncode, 64)
            self.assertIn("groups: build demo tests", done.stderr)
