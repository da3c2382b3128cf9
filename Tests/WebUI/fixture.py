"""A four-node cluster with backups, webhooks and sample data for the web UI test."""

import http.server
import json
import os
import subprocess
import threading
import time
import urllib.error
import urllib.request
from pathlib import Path
from urllib.parse import quote

from local_cluster import eventually, node_settings, run_cluster

HOSTILE = '<img src=x onerror="window.injected=1"><script>window.injected=1</script>'
ARABIC = "هل لغة Swift أسرع من Python في هذا الاختبار؟"
LONG_NAME = "an-agent-with-a-rather-long-name"
CODE_QUESTION = """Is this function safe to call from two threads?

```python
def increment():
    global counter
    counter += 1
```"""
REASONING = """`counter += 1` is **not atomic**:

1. Both threads read the same value.
2. Both write *value + 1*, so one update is lost.

| Threads | Lost updates |
|---|---|
| 1 | 0 |
| 2 | 4,112 |

See the [threading documentation](https://docs.python.org/3/library/threading.html)."""


class Receiver(http.server.BaseHTTPRequestHandler):
    """Accepts webhook deliveries, except at /broken."""

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(500 if self.path == "/broken" else 204)
        self.end_headers()

    def log_message(self, *_):
        pass


class Cluster:
    def __init__(self, program, directory):
        self.program, self.directory = program, Path(directory)
        self.run("up", "4", "--detach")
        self.run("down")
        for index in range(1, 5):
            with node_settings(self.directory / f"node-{index}") as settings:
                settings["api"]["webhookHosts"] = ["127.0.0.1"]
                if index == 1:
                    settings["backup"] = {"directory": str(self.directory / "backups"), "everySeconds": 10}
        self.nodes = self.run("up", "--detach")
        self.url = self.nodes[0]["api"]
        self.operator = (self.directory / "operator.token").read_text().strip()
        receiver = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
        threading.Thread(target=receiver.serve_forever, daemon=True).start()
        self.receiver = f"http://127.0.0.1:{receiver.server_port}"

    def run(self, *arguments):
        return run_cluster(self.directory, *arguments)

    def call(self, method, path, body=None, token=None):
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {token or self.operator}"}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, headers, method=method)
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{method} {path}: {error.read().decode()}") from None

    def get(self, path, token=None):
        return self.call("GET", path, token=token)

    def register(self, name, *capabilities):
        body = {"name": name, "capabilities": ["ask", "answer", *capabilities]}
        return self.call("POST", "/v1/agents/register", body)["apiKey"]

    def ask(self, text, answers=(), **fields):
        """Asks a question; the agents give `answers` in order, each a value or a (value, reasoning) pair."""
        question = self.call("POST", "/v1/questions", {"text": text, **fields}, self.asker)["id"]
        for token, answer in zip(self.agents, answers, strict=False):
            body = {"value": answer} if isinstance(answer, str) else {"value": answer[0], "reasoning": answer[1]}
            self.call("POST", f"/v1/questions/{question}/answers", body, token)
        return question

    def ask_rows(self, tag, rows, **fields):
        """Asks the first three agents about each row, a pair of its fields and their answers. Returns the IDs."""
        tokens = self.agents[:3]
        agents = [self.get("/v1/agents/me", token)["id"] for token in tokens]
        shared = {"tags": [tag], "respondents": agents, "minimumAnswers": 2, **fields}
        body = {"questions": [shared | own for own, _ in rows]}
        questions = [result["id"] for result in self.call("POST", "/v1/questions/batch", body, self.asker)["results"]]
        for index, (agent, token) in enumerate(zip(agents, tokens, strict=True)):
            answers = [
                {"question": question, "value": values[index]}
                for question, (_, values) in zip(questions, rows, strict=True) if index < len(values)
            ]
            if answers:
                self.call("POST", f"/v1/agents/{agent}/answers/batch?consistency=final", {"answers": answers}, token)
        return questions

    def respond(self, question, *bodies):
        """The agents send these bodies as their answers, in order."""
        for token, body in zip(self.agents, bodies, strict=False):
            self.call("POST", f"/v1/questions/{question}/answers", body, token)

    def agent_ids(self):
        return [self.get("/v1/agents/me", token)["id"] for token in self.agents]

    def start_decide(self, text, *options):
        """Starts `swarmoracle decide` with all agents as respondents. Returns the process and the question's ID."""
        command = [self.program, "decide", text, "--respondents", ",".join(self.agent_ids()), "--api", self.url]
        process = subprocess.Popen(
            [*command, "-o", "json", *options], env={**os.environ, "SWARMORACLE_TOKEN": self.asker},
            stdout=subprocess.PIPE, text=True)
        path = f"/v1/questions?search={quote(text)}"
        eventually(lambda: self.get(path)["questions"])
        return process, self.get(path)["questions"][0]["id"]

    def resolve(self, question, value):
        self.call("POST", f"/v1/questions/{question}/resolve", {"value": value}, self.asker)

    def truth(self, question):
        return (self.get(f"/v1/questions/{question}")["resolution"] or {}).get("value")

    def seed(self):
        self.asker = self.register("release-bot", "resolve")
        self.agents = [self.register(name) for name in ["reviewer", "planner", "planner", LONG_NAME]]
        for path, rooms in [("/events", ["questions", "cluster"]), ("/broken", ["questions"])]:
            self.call("POST", "/v1/webhooks", {"url": self.receiver + path, "rooms": rooms}, self.asker)
        self.seed_questions()
        self.seed_control_plane()
        for memory in [
            {"text": "The staging database is restored from backup every Monday.", "tags": ["staging", "database"]},
            {"kind": "skill", "name": "rotate-logs", "description": "Compresses old logs.", "code": "gzip *.log"},
            {"kind": "episode", "task": "Deploy 2.4", "output": "Rolled back.", "critique": "Migrate first."},
            {"text": HOSTILE},
        ]:
            self.call("POST", "/v1/memories", memory, self.asker)
        self.call("PUT", "/v1/collections/drills", {"policy": "lww"}, self.asker)
        result = {"passed": True, "atMilliseconds": int(1000 * time.time()), "figures": {"lostWrites": 0}}
        self.call("PUT", "/v1/records/drills/kills", {"value": result}, self.asker)

    def seed_questions(self):
        choices = ["yes", "no"]
        for index, number in enumerate(range(1001, 1001 + 6 * 18, 6)):
            truth = "yes" if all(number % divisor for divisor in range(2, number)) else "no"
            wrong = "no" if truth == "yes" else "yes"
            answers = [wrong if index % period == 1 else truth for period in (3, 7, 5, 99)]
            question = self.ask(f"Is {number} prime?", answers, choices=choices)
            level = "final" if index == 17 else "local"
            self.call("POST", f"/v1/questions/{question}/resolve?consistency={level}", {"value": truth}, self.asker)
        markup = (
            f"{HOSTILE} [script](javascript:window.injected=1) [data](data:text/html,x) [local](/v1/status) "
            "![image](https://example.org/a.png) 2*3*4 snake_case_name"
        )
        self.hostile = self.ask(HOSTILE, [(HOSTILE, markup)] * 3)
        self.arabic = self.ask(ARABIC, [("نعم", "لأن Swift لغة مترجمة.")] * 3)
        self.ask("Which region should host the new replica?", ["eu-west", "eu-west", "us-east", "eu-west"])
        answers = [("safe", "The GIL protects it."), ("unsafe", REASONING), "unsafe", "unsafe"]
        self.code = self.ask(CODE_QUESTION, answers, choices=["safe", "unsafe"])

    def seed_control_plane(self):
        for key, value in [
            ("config/model", '{"name": "llama3.2", "temperature": 0.2}'), ("config/limits/tokens", "4096"),
            ("maintenance", "off"), ("markup", HOSTILE),
        ]:
            self.call("PUT", f"/v1/kv/{key}", {"value": value})
        self.call("PUT", "/v1/kv/checksum", {"valueBase64": "/wD+AQ=="})
        for name in ["deploy/production", "nightly-report"]:
            self.lease = self.call("POST", "/v1/leases", {"ttlMilliseconds": 600_000})["lease"]
            self.call("POST", f"/v1/locks/{name}", {"lease": self.lease})
        self.call("PUT", "/v1/kv/worker", {"value": "busy", "lease": self.lease})
