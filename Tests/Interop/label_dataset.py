"""Measures `swarmoracle label` on four nodes.

    label_dataset.py EXECUTABLE accuracy TRAIN TEST
    label_dataset.py EXECUTABLE speed ROWS...

`accuracy` needs `scikit-learn`, Playwright and Chromium, and CSV files with the columns `text` and `category`. Three
classifiers label TEST, while one node and the command are each killed once. Its categories then stand in for the
reviewer in the web UI. `speed` labels that many rows with agents that answer at once.
"""

import contextlib
import csv
import functools
import json
import os
import subprocess
import sys
import time
from collections import Counter

import swarmoracle
from local_cluster import PROGRAM, eventually

PREFIX = "What does the customer want? "
NEXT_ROW = """() => {
  const question = document.querySelector('#review-row[aria-busy=false]')?.dataset.question
  const isNoneLeft = document.querySelector('#review-left')?.value === '0'
  const isDone = isNoneLeft && document.querySelector('#review-reviewed').value > 0
  return question ? { question } : isDone && { question: null }
}"""


def read(path):
    with open(path, newline="", encoding="utf-8") as file:
        return list(csv.DictReader(file))


def serve(stack, cluster, functions):
    for node, (name, function) in enumerate(functions.items(), 1):
        stack.enter_context(cluster.agent(name, node=node).serve(function, concurrency=32, background=True))


def start_label(program, cluster, asker, path, names, choices):
    command = [
        program, "label", path, "--question", PREFIX + "{text}", "--respondents", ",".join(names), "-o", "json",
        "--out", cluster.directory / "out.csv", "--tag", "job", "--api", ",".join(cluster.urls),
        *(f"--choice={choice}" for choice in choices),
    ]
    environment = os.environ | {"SWARMORACLE_TOKEN": asker.token}
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, env=environment)


def finish(process):
    """Returns the command's counts, and its peak memory in MiB."""
    peak = 0
    while process.poll() is None:
        with contextlib.suppress(OSError, StopIteration), open(f"/proc/{process.pid}/status") as status:
            peak = int(next(line for line in status if line.startswith("VmHWM")).split()[1])
        time.sleep(0.02)
    assert process.returncode == 0, process
    return json.load(process.stdout), peak / 1024


def train(rows):
    from sklearn.feature_extraction.text import TfidfVectorizer
    from sklearn.linear_model import SGDClassifier
    from sklearn.naive_bayes import MultinomialNB
    from sklearn.pipeline import make_pipeline
    from sklearn.svm import LinearSVC

    models = {
        "characters": make_pipeline(TfidfVectorizer(analyzer="char_wb", ngram_range=(2, 5)), LinearSVC()),
        "words": make_pipeline(TfidfVectorizer(), SGDClassifier(random_state=0)),
        "bayes": make_pipeline(TfidfVectorizer(ngram_range=(1, 2)), MultinomialNB(alpha=0.05)),
    }
    texts, categories = ([row[name] for row in rows] for name in ("text", "category"))
    return {name: model.fit(texts, categories) for name, model in models.items()}


def review(cluster, asker, truths):
    """Decides every row of the queue in a browser, and returns the page's estimates."""
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright:
        page = playwright.chromium.launch(executable_path="/usr/bin/chromium").new_page()
        identity = {"token": asker.token, "agent": asker.agents.me().raw}
        page.add_init_script(f"sessionStorage.setItem('swarmoracle.identity', {json.dumps(json.dumps(identity))})")
        page.goto(f"{cluster.urls[0]}/#review/job")
        while card := page.wait_for_function(NEXT_ROW, timeout=120_000).json_value()["question"]:
            page.keyboard.press("/")
            page.keyboard.insert_text(truths[card])
            page.keyboard.press("Enter")
            page.wait_for_selector(f"#review-row[data-question='{card}']", state="detached")
        return "\n".join(page.inner_text(part) for part in ("#review-estimate", "#review-agents"))


def accuracy(program, train_path, test_path):
    models, rows = train(read(train_path)), read(test_path)
    choices = sorted({row["category"] for row in rows})
    seen = set()

    def classify(model, question):
        seen.add(question.id)
        return str(model.predict([question.text.removeprefix(PREFIX)])[0])

    functions = {name: functools.partial(classify, model) for name, model in models.items()}
    with swarmoracle.local(4, executable=program) as cluster, contextlib.ExitStack() as stack:
        asker = cluster.agent("reviewer", capabilities=["ask", "resolve"], node=4)
        serve(stack, cluster, functions)

        def await_questions(count):
            eventually(lambda: len(seen) >= count, 600)

        process = start_label(program, cluster, asker, test_path, models, choices)
        await_questions(len(rows) // 4)
        cluster.kill(1)
        await_questions(len(rows) // 2)
        process.kill()
        cluster.start(1)
        print(finish(start_label(program, cluster, asker, test_path, models, choices))[0])
        labelled = read(cluster.directory / "out.csv")
        asked = Counter(question.metadata["row"] for question in asker.questions.list(tag="job"))
        assert len(asked) == asked.total() == len(rows), asked.most_common(1)
        for name, model in models.items():
            offline = list(model.predict([row["text"] for row in rows]))
            assert [row[name] for row in labelled] == offline, name
            print(f"{name}: {sum(row[name] == row['category'] for row in labelled) / len(rows):.1%} right")

        print(review(cluster, asker, {row["question_id"]: row["category"] for row in labelled}))
        counts, _ = finish(start_label(program, cluster, asker, test_path, models, choices))
        right = sum(row["answer"] == row["category"] for row in read(cluster.directory / "out.csv"))
        print(f"{counts['reviewed'] / len(rows):.1%} reviewed, {right / len(rows):.1%} right")


def speed(program, *counts):
    choices = [f"intent number {number}" for number in range(77)]
    functions = dict.fromkeys(["ada", "bob", "cyd"], lambda question: choices[len(question.text) % 77])
    for count in map(int, counts):
        with swarmoracle.local(4, executable=program) as cluster, contextlib.ExitStack() as stack:
            serve(stack, cluster, functions)
            path = cluster.directory / "rows.csv"
            lines = (f"I have waited {number} days for my card and want to know why\n" for number in range(count))
            path.write_text("text\n" + "".join(lines))
            asker, start = cluster.agent("asker"), time.monotonic()
            _, memory = finish(start_label(program, cluster, asker, path, functions, choices))
            print(f"{count} rows: {count / (time.monotonic() - start):.0f} rows/s, {memory:.0f} MiB")


{"accuracy": accuracy, "speed": speed}[sys.argv[1]](PROGRAM, *sys.argv[2:])
