"""Measures how a panel groups recorded replies, with and without derived values.

    derived_values.py EXECUTABLE ROWS [COUNT [MODEL]]

Needs `torch` and `transformers`. ROWS has one JSON object on each line: a `question`, and `answers` with the
`system` that replied, its `text` and whether that is `right`. A member replies with its system's text, and the
sequence-to-sequence MODEL answers the member's second call.
"""

import itertools
import json
import sys
import tempfile
import threading
from pathlib import Path

import transformers
from mock_models import Models, Panel


class Members:
    def __init__(self, model):
        self.tokenizer = transformers.AutoTokenizer.from_pretrained(model)
        self.model = transformers.AutoModelForSeq2SeqLM.from_pretrained(model)
        self.lock = threading.Lock()
        self.replies = {}

    def respond(self, request):
        schema = request.get("response_format", {}).get("json_schema", {})
        if schema.get("name") == "ballot":
            return {"content": json.dumps(dict.fromkeys(schema["schema"]["properties"], 5) | {"reasoning": "Equal."})}
        if schema.get("name") != "answer":
            return {"content": self.replies.get(request["model"], "OK")}
        prompt = self.tokenizer("\n\n".join(message["content"] for message in request["messages"]), return_tensors="pt")
        with self.lock:
            [tokens] = self.model.generate(**prompt, max_new_tokens=24)
        return {"content": self.tokenizer.decode(tokens, skip_special_tokens=True)}


def measure(panel, server, members, rows):
    server.requests.clear()
    # Whether each pair is in one group, by the number of right replies in it.
    pairs = {0: [], 1: [], 2: []}
    for row in rows:
        members.replies = {answer["system"]: answer["text"] for answer in row["answers"]}
        body = {"model": "swarm", "messages": [{"role": "user", "content": row["question"]}]}
        swarm = panel.call("POST", "/v1/chat/completions", body)["swarm"]
        assert swarm["answered"] == len(row["answers"]), swarm
        # Members that do not dissent are in the winning group.
        groups = {name: index for index, group in enumerate(swarm["dissent"]) for name in group["agents"]}
        for first, second in itertools.combinations(row["answers"], 2):
            pairs[first["right"] + second["right"]].append(groups.get(first["system"]) == groups.get(second["system"]))
    grouped, merged = (f"{sum(pairs[n])} of {len(pairs[n])} ({sum(pairs[n]) / len(pairs[n]):.1%})" for n in (2, 1))
    return f"right pairs grouped {grouped}, right-wrong pairs merged {merged}, {len(server.requests)} calls"


def main(program, path, count="100", model="google/flan-t5-base"):
    rows = [json.loads(line) for line in Path(path).read_text().splitlines()[:int(count)]]
    members = Members(model)
    server = Models(names=[answer["system"] for answer in rows[0]["answers"]], script=members.respond)
    options = *server.options, "--decide=vote", "--grace-seconds=0"
    with tempfile.TemporaryDirectory() as work, Panel(program, Path(work) / "swarm", *options) as panel:
        for derive in "off", "on":
            panel.run("panel", "up", "--derive", derive)
            print(f"derive {derive}: {measure(panel, server, members, rows)}", flush=True)


main(*sys.argv[1:])
