"""Runs the examples of the manual as they are written, on free ports.

    examples.py EXECUTABLE DIRECTORY

The tutorial's `sh` blocks run in one shell, except the one that builds the program. Each line of a
`text` block must occur in the output of the block before it. The Python blocks of other pages then
run against the tutorial's cluster, so the interpreter needs the SDK.
"""

import os
import pathlib
import re
import subprocess
import sys

from ports import reserve_base_port

ROOT = pathlib.Path(__file__).parents[2]
SEPARATOR = "--- end of block ---"
program, directory = pathlib.Path(sys.argv[1]), sys.argv[2]


def blocks(page):
    text = re.sub(r"\b800([0-4])\b", lambda port: str(BASE + int(port[1])), (ROOT / page).read_text())
    return re.findall(r"^```(\w+)\n(.*?)^```", text, re.MULTILINE | re.DOTALL)


def run(*command):
    environment = os.environ | {"PATH": f"{program.parent}:{os.environ['PATH']}"}
    result = subprocess.run(command, cwd=directory, env=environment, stdout=subprocess.PIPE, text=True)
    print(result.stdout)
    assert result.returncode == 0, f"{command[0]} exited with {result.returncode}"
    return result.stdout


def tutorial():
    steps = []
    for language, body in blocks("docs/tutorial.md"):
        if language == "text":
            steps[-1][1].extend(body.splitlines())
        elif "swift build" not in body:
            steps.append((body, []))
    script = "".join(f"{body}echo; echo '{SEPARATOR}'\n" for body, _ in steps)
    outputs = run("bash", "-euo", "pipefail", "-c", script).split(SEPARATOR)[:-1]
    assert any(expected for _, expected in steps)
    for (body, expected), output in zip(steps, outputs, strict=True):
        assert re.search(".*".join(map(re.escape, expected)), output, re.DOTALL), (body, expected, output)


def python(page, expected, count=None):
    source = "".join([body for language, body in blocks(page) if language == "python"][:count])
    assert expected in run(sys.executable, "-c", source), (page, expected)


def readme():
    """Runs the README's blocks for nodes and the simulator. Other stages run its builds, panel and labelling."""
    shell = [body for language, body in blocks("README.md") if language == "sh"]
    for command, expected in ("cluster up", "3 nodes stopped"), ("cluster plan", "member add"), ("simulate", "PASS"):
        [body] = [body for body in shell if body.startswith(f"swarmoracle {command}")]
        assert expected in run("bash", "-euc", body), body
    assert "<svg" in pathlib.Path(directory, "partition.html").read_text()
    run("rm", "-r", "swarm", "plan")


def labelling():
    [(_, table), (_, setup), *_] = blocks("docs/labelling.md")
    pathlib.Path(directory, "tickets.csv").write_text(table)
    # The first line would start the cluster, which is running.
    run("bash", "-euc", setup.split("\n", 1)[1])
    python("docs/labelling.md", "2 shipping shipping False")


def in_order(page, expected):
    runners = {"sh": ["bash", "-euo", "pipefail"], "python": [sys.executable]}
    runnable = [(language, body) for language, body in blocks(page) if language != "ini"]
    assert expected in "".join(run(*runners[language], "-c", body) for language, body in runnable), page


BASE = reserve_base_port()
try:
    readme()
    tutorial()
    run("swarmoracle", "cluster", "up", "4", "--detach")
    python("README.md", "False by agents")
    assert "drop the table users" in run("swarmoracle", "verify-proof", "drop-users.json", "--genesis", "genesis.json")
    python("docs/memory.md", "PostgreSQL 15", count=2)
    python("docs/clients.md", "Canberra", count=1)
    python("docs/export.md", "outcomes")
    labelling()
    run("swarmoracle", "cluster", "down")
    in_order("docs/swarms.md", "Is the build ready?")
    run("sh", "-c", "swarmoracle cluster down && rm -r swarm")
    in_order("docs/encryption.md", "data keys rotated: 2")
finally:
    run("swarmoracle", "cluster", "down")
