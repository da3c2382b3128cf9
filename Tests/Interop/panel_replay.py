"""Compares adaptive panels with an independent computation, on recorded answers.

    Tests/Clients/suite.sh EXECUTABLE panel_replay

$ANSWERS names a CSV file with the column truth and one column per model, where an empty cell is no answer. Without it
the answers are generated, and fewer are asked.
"""

import csv
import json
import os
import random
import re
import statistics
import tempfile
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import tested_swarm
from local_cluster import PROGRAM
from mock_models import Models, Panel, run

TRUTHS, SIZE = 100, 5
PANELS, QUESTIONS = (3, 300) if "ANSWERS" in os.environ else (1, 40)


def table():
    if "ANSWERS" in os.environ:
        return list(csv.reader(Path(os.environ["ANSWERS"]).read_text().splitlines()))[1:]
    source = random.Random(0)
    skills = 0.85, 0.7, 0.5, 0.45, 0.4, 0.35, 0.3
    return [
        ["B", *("B" if source.random() < p else source.choice([*"CCCDDE", ""]) for p in skills)] for _ in range(600)
    ]


def sample(rows, seed):
    """Returns a random panel's (truth, answers), to learn from and to be scored on."""
    source = random.Random(seed)
    columns = source.sample(range(1, len(rows[0])), SIZE)
    cases = [(row[0], [row[column] for column in columns]) for row in source.sample(rows, len(rows))]
    return cases[:TRUTHS], cases[TRUTHS:]


def learn(cases):
    rights = [sum(answers[member] == truth for truth, answers in cases) for member in range(SIZE)]
    return [1000 * (right + 1) // (len(cases) - right + 1) for right in rights]


def decide(answers, weights, stops=True):
    """Returns the winner, the number of calls and the level of agreement."""
    heard, totals = [], Counter()
    for member in sorted(range(SIZE), key=lambda member: -weights[member]):
        heard.append(answers[member])
        if answers[member]:
            totals[answers[member]] += weights[member]
        winner = max(totals, key=totals.get, default=None)
        if (support := heard.count(winner)) >= 2 and stops:
            break
    return winner, len(heard), (support == len(heard), 2 * support > len(heard), support > 1)


def confidence(cases, weights, level):
    results = [(truth, *decide(answers, weights)) for truth, answers in cases]
    grades = [truth == winner for truth, winner, _, other in results if other == level]
    return 10**6 * (sum(grades) + 1) // (len(grades) + 2) / 10**6


class Replay(unittest.TestCase):
    def test_adaptive_is_better_and_cheaper_than_equal_votes(self):
        rows, scores = table(), []
        for seed in range(200):
            known, asked = sample(rows, seed)
            weights, levels = learn(known), {}
            for truth, answers in asked:
                winner, calls, level = decide(answers, weights)
                if level not in levels:
                    levels[level] = confidence(known, weights, level) >= 0.8
                scores.append(
                    (
                        decide(answers, [1] * SIZE, False)[0] == truth,
                        answers[weights.index(max(weights))] == truth,
                        winner == truth,
                        calls,
                        levels[level],
                        levels[level] and winner == truth,
                    )
                )
        equal, best, adaptive, calls, sure, right = map(statistics.fmean, zip(*scores, strict=True))
        print(f"equal {equal:.1%}, best member {best:.1%}, adaptive {adaptive:.1%} with {calls:.2f} calls;",
              f"confidence 0.8 or more: {sure:.1%}, right {right / sure:.1%}")
        self.assertGreaterEqual(adaptive - equal, 0.02)
        self.assertLessEqual(calls, 3 if "ANSWERS" in os.environ else SIZE - 1)

    def test_a_node_decides_as_computed(self):
        for seed in range(PANELS):
            known, asked = sample(table(), seed)
            self.replay(known, asked[:QUESTIONS])

    def replay(self, known, asked):
        work, calls = Path(self.enterContext(tempfile.TemporaryDirectory())), []

        def script(request):
            if not (match := re.fullmatch(r"Question (\d+)", request["messages"][-1]["content"])):
                return {"content": "OK"}
            calls.append(int(match[1]))
            answer = (known + asked)[int(match[1])][1][int(request["model"][-1])]
            return {"content": answer} if answer else {"refusal": "I do not know."}

        models = self.enterContext(Models(names=[f"model-{member}" for member in range(SIZE)], script=script))
        self.addCleanup(models.shutdown)
        panel = self.enterContext(Panel(PROGRAM, work / "swarm", *models.options, "--decide=adaptive", "--minimum=1"))
        (work / "known.csv").write_text(
            "question,truth\n" + "".join(f"Question {n},{c[0]}\n" for n, c in enumerate(known))
        )
        calibrate = "panel", "calibrate", work / "known.csv", "--type=chat"
        panel.run(*calibrate, "--limit=30")
        report = json.loads(panel.run(*calibrate, "-o", "json").stdout)
        weights = learn(known)
        self.assertEqual((report["resumed"], len(calls)), (30, SIZE * TRUTHS))
        self.assertEqual([member["weight"] for member in report["record"]["members"]], weights)
        self.assertRegex(panel.run("panel", "report").stdout, r"(?s)adaptive .*█.*unanimous .*█")

        def check(number, case):
            winner, count, level = decide(case[1], weights)
            chat = {"model": "swarm", "messages": [{"role": "user", "content": f"Question {number}"}]}
            reply = panel.call("POST", "/v1/chat/completions", chat)
            self.assertEqual((reply["choices"][0]["message"]["content"], calls.count(number)), (winner, count))
            self.assertEqual(reply["swarm"]["confidence"], winner and confidence(known, weights, level))
            receipt = work / f"{number}.json"
            receipt.write_text(json.dumps(panel.follow(reply["swarm"]["receipt"])))
            run(PROGRAM, "verify-proof", receipt, "--genesis", tested_swarm.genesis(work / "swarm/node-1"))

        with ThreadPoolExecutor(4) as pool:
            list(pool.map(check, range(TRUTHS, TRUTHS + len(asked)), asked))


unittest.main()
