"""Questions as rows, corrections and `swarmoracle label` on real nodes.

    Tests/Clients/suite.sh EXECUTABLE labelling [CLASS...]
"""

import csv
import io
import json
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from local_cluster import HTTP, PROGRAM, eventually
from mock_models import Models
from recovery import RecoveryCase
from swarmoracle import SwarmOracle, SwarmOracleError

AGENTS = ["ada", "bob", "cyd"]
LONG = "語" * 32_000


class Case(RecoveryCase):
    maxDiff = None

    def populate(self):
        self.tokens = {"operator": (self.home / "swarm/operator.token").read_text().strip()}
        self.ids = {}
        for name in "judge", "rival", *AGENTS:
            capabilities = ["answer"] if name in AGENTS else ["ask", "resolve"]
            agent = self.client("operator").agents.register(name, capabilities=capabilities, consistency="final")
            self.tokens[name] = agent.api_key
            self.ids[name] = agent.id
        (self.home / "judge.token").touch(0o600)
        (self.home / "judge.token").write_text(self.tokens["judge"])

    def client(self, name, node=1):
        return self.enterContext(SwarmOracle(self.apis[node - 1], token=self.tokens[name]))

    def post(self, path, body, name="judge", node=1, key=None):
        headers = {"Authorization": f"Bearer {self.tokens[name]}"} | ({"Idempotency-Key": key} if key else {})
        return HTTP.post(f"{self.apis[node - 1]}/v1{path}", json=body, headers=headers)

    def answered(self, values, **options):
        """Returns a settled question with the choices 1 to 3 and the tag job."""
        respondents = [self.ids[name] for name in AGENTS]
        options = {"choices": [1, 2, 3], "tags": ["job"], "metadata": {"row": 7}, "respondents": respondents} | options
        question = self.client("judge").questions.ask("How many stars?", consistency="final", **options).id
        for name, value in zip(AGENTS, values, strict=True):
            self.client(name).answers.submit(question, value=value, consistency="final")
        self.client("judge").outcome(question, timeout=60)
        return question

    def rows(self, node=1):
        page = HTTP.get(f"{self.apis[node - 1]}/v1/questions?tag=job&include=outcomes&consistency=local")
        return page.raise_for_status().json()["questions"]

    def expect_truth(self, value, replaced, right):
        """Waits until every node shows this truth for the newest row, and these agents as right."""
        for node in range(1, len(self.apis) + 1):

            def is_shown(node=node):
                row = self.rows(node)[0]
                grades = {entry["agent"]: entry["correct"] for entry in row["outcome"]["values"]}
                self.assertEqual((row["outcome"]["answer"], row["metadata"]), (value, {"row": 7}))
                self.assertEqual([entry["replaced"] for entry in row["resolution"]["corrections"]], replaced)
                self.assertEqual([name for name in AGENTS if grades[self.ids[name]]], right)
                scores = [self.client(name, node).agents.get(self.ids[name]).score.correct for name in AGENTS]
                self.assertEqual(scores, [int(name in right) for name in AGENTS])
                return True

            eventually(is_shown, 30, ignoring=(AssertionError, IndexError, KeyError, SwarmOracleError))


class Rows(Case):
    def setUp(self):
        self.start("4")
        self.populate()

    def test_the_largest_question_and_answer_replicate_and_larger_ones_name_the_limit(self):
        choices = [f"{number:0200}x"[1:] for number in range(256)]
        for mode in "hybrid", "bft":
            options = {"choices": choices, "mode": mode, "close_after_answers": 1, "consistency": "final"}
            question = self.client("judge").questions.ask(LONG, **options).id
            self.client("ada").answers.submit(question, value=choices[255], reasoning=LONG, consistency="final")
            other = self.client("judge", 3)
            self.assertEqual(other.outcome(question, timeout=60).winner, choices[255])
            self.assertEqual(other.questions.get(question).text, LONG)
            self.assertEqual([answer.reasoning for answer in other.answers.list(question)], [LONG])
        for fields, limit in [
            ({"text": LONG + "?"}, "32000"), ({"choices": list(range(257))}, "256"),
            ({"tags": list("abcdefghijklmnopq")}, "16"), ({"metadata": {"a": "b" * 2_048}}, "2048"),
        ]:
            refusal = self.post("/questions", {"text": "Is it too large?"} | fields)
            self.assertEqual(refusal.status_code, 422)
            self.assertIn(limit, refusal.json()["detail"])

    def test_a_batch_judges_each_question_and_asks_none_twice(self):
        items = [{"text": f"Row {number}?", "key": f"row-{number}", "tags": ["job"]} for number in range(150)]
        items[1]["choices"] = ["only"]
        first, again = (
            self.post("/questions/batch?consistency=final", {"questions": items}, node=node).json() for node in (1, 2)
        )
        self.assertEqual((first["accepted"], first["refused"], again["replayed"]), (149, 1, 149))
        ids = [[result.get("id") for result in reply["results"]] for reply in (first, again)]
        self.assertEqual(ids[0], ids[1])
        self.client("judge").questions.ask("Has this no tag?", tags=["other"], consistency="final")
        for query in {}, {"phase": "OPEN"}:
            listed = [question.id for question in self.client("judge").questions.list(tag="job", **query)]
            self.assertCountEqual(listed, filter(None, ids[0]))

    def test_concurrent_corrections_have_one_winner(self):
        path = f"/questions/{self.answered([1, 2, 3])}/resolve"
        self.post(f"{path}?consistency=final", {"value": 1}).raise_for_status()
        self.tool("cluster partition 1/2,3,4 --wait")
        # The isolated node's correction has the smaller stamp, and the ledger takes the other.
        self.post(f"{path}?consistency=local", {"value": 2, "replaces": 1}).raise_for_status()
        self.post(f"{path}?timeout=20000", {"value": 3, "replaces": 1}, "rival", 2).raise_for_status()
        self.tool("cluster heal --wait")
        self.expect_truth("3", ["1"], ["cyd"])
        self.assertEqual(self.post(path, {"value": 2, "replaces": 1}).status_code, 409)
        with ThreadPoolExecutor() as pool:
            replies = pool.map(lambda node: self.post(path, {"value": node, "replaces": 3}, node=node), (1, 2))
            statuses = [reply.status_code for reply in replies]
        self.assertCountEqual([status // 100 for status in statuses], [2, 4])
        winner = statuses.index(min(statuses))
        self.expect_truth(str(winner + 1), ["1", "3"], [AGENTS[winner]])
        self.tool("cluster down")
        self.tool("verify swarm")

    def test_concurrent_aliases_have_one_winner_and_erased_answers_lose_their_old_grade(self):
        question = self.answered(["Paris", "Lyon", "Nice"], choices=None)
        path = f"/questions/{question}/resolve"
        self.post(f"{path}?consistency=final", {"value": "Paris"}).raise_for_status()
        self.tool("cluster partition 1/2,3,4 --wait")
        first, second = ({"value": "Paris", "replaces": "Paris", "aliases": [name]} for name in ("Lutece", "Pana"))
        self.post(f"{path}?consistency=local", first, key="first").raise_for_status()
        self.post(f"{path}?timeout=20000", second, "rival", 2).raise_for_status()
        self.tool("cluster heal --wait")
        self.assertEqual(self.post(f"{path}?timeout=20000", first, key="first").status_code, 409)
        self.tool(f"erase agent {self.ids['ada']} --token-file swarm/operator.token")
        self.post(path, {"value": "Lyon", "replaces": "Paris"}).raise_for_status()
        grades = {entry["agent"]: entry["correct"] for entry in self.rows()[0]["outcome"]["values"]}
        self.assertEqual([grades[self.ids[name]] for name in AGENTS], [None, True, False])

    def test_a_truth_that_has_paid_a_reward_stays(self):
        path = f"/questions/{self.answered([1, 1, 2], reward=1)}/resolve"
        self.post(path, {"value": 2}).raise_for_status()
        refusal = self.post(path, {"value": 1, "replaces": 2})
        self.assertEqual(refusal.status_code, 409)
        self.assertIn("reward", refusal.json()["detail"])

    def test_a_restored_cluster_has_the_tags_and_corrects_again(self):
        path = f"/questions/{self.answered([1, 2, 2])}/resolve?consistency=final"
        self.post(path, {"value": 3}).raise_for_status()
        self.post(path, {"value": 1, "replaces": 3}).raise_for_status()
        self.tool("backup create swarm/node-1 --to archives")
        self.tool("cluster down")
        self.start("2 --from archives", "new")
        self.expect_truth("1", ["3"], ["ada"])
        self.post(path, {"value": 2, "replaces": 1}).raise_for_status()
        self.expect_truth("2", ["3", "1"], ["bob", "cyd"])


class Command(Case):
    def setUp(self):
        self.start("1")
        self.populate()

    def serve(self, *names):
        """Ada and Bob find spam by its offers, and Cyd also in every question."""
        for name in names:
            signs = ("offer", "?") if name == "cyd" else ("offer",)

            def judge(question, signs=signs):
                return "spam" if any(sign in question.text.split(":", 1)[1] for sign in signs) else "ham"

            self.enterContext(self.client(name).serve(judge, concurrency=4, background=True))

    def label(self, file, *options, status=0, respondents="ada,bob,cyd"):
        command = [
            PROGRAM, "label", file, "--question", "Spam or ham: {text}", "--choice", "spam", "--choice", "ham",
            "--respondents", respondents, "--token-file", "judge.token", "-o", "json", *options,
        ]
        done = subprocess.run(command, cwd=self.home, capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, status, done)
        return json.loads(done.stdout or "{}"), done.stderr

    def output(self, name="job.labelled.csv", **options):
        return list(csv.DictReader(io.StringIO((self.home / name).read_bytes().decode("utf-8-sig")), **options))

    def test_a_spreadsheet_is_labelled_reviewed_and_resumed(self):
        self.serve(*AGENTS)
        lines = ["id;Text;answer", '1;"An offer; for\r\nyou";x', "2;Grüße?;", "3;;", "4;=1+1;-5", "5;a;b;c", "6;=1+1;"]
        (self.home / "job.csv").write_bytes("\r\n".join(lines).encode("cp1252"))
        counts, errors = self.label("job.csv")
        self.assertEqual([counts[name] for name in ("rows", "asked", "disputed", "skipped")], [4, 4, 1, 2])
        self.assertIn("line 5 is skipped", errors)
        self.assertIn("line 7 is skipped", errors)
        rows = self.output(delimiter=";")
        self.assertEqual([row["Text"] for row in rows], ["An offer; for\nyou", "Grüße?", "", "'=1+1", "'=1+1"])
        self.assertEqual([row["swarm_answer"] for row in rows], ["spam", "", "", "ham", "ham"])
        disputed = [rows[1][name] for name in ("leading", "agreement", "disputed", "ada", "cyd")]
        self.assertEqual((disputed, rows[3]["answer"]), (["ham", "0.67", "true", "ham", "spam"], "-5"))

        self.client("judge").questions.resolve(rows[1]["question_id"], "spam", consistency="final")
        counts, _ = self.label("job.csv")
        self.assertEqual((counts["asked"], counts["reviewed"]), (0, 1))
        self.assertEqual(self.output(delimiter=";")[1]["swarm_answer"], "spam")
        self.assertIn("never overwritten", self.label("job.csv", "--out", "./job.csv", status=64)[1])

    def test_json_lines_keep_their_values_and_bad_rows_are_named(self):
        self.serve(*AGENTS)
        rows = [{"text": "An offer", "more": {"list": [1, 2.5]}}, {"other": 1}, {"text": LONG}, {"text": 12}]
        lines = [json.dumps(row) for row in rows]
        (self.home / "job.jsonl").write_text("\n".join([lines[0], "{broken", *lines[1:]]))
        _, errors = self.label("job.jsonl")
        for expected in "line 2 is skipped", "line 3 is skipped", "line 4 is skipped", "32000":
            self.assertIn(expected, errors)
        written = [json.loads(line) for line in (self.home / "job.labelled.jsonl").read_text().splitlines()]
        self.assertEqual([{name: row[name] for name in given} for row, given in zip(written, rows, strict=True)], rows)
        self.assertEqual([row["answer"] for row in written], ["spam", None, None, "ham"])

    def test_a_quoted_cell_of_a_tab_separated_file_may_span_lines(self):
        self.serve(*AGENTS)
        (self.home / "job.csv").write_bytes(b'id\ttext\n1\t"An offer\nfor you"\n2\tHello\n')
        self.label("job.csv")
        self.assertEqual([row["text"] for row in self.output(delimiter="\t")], ["An offer\nfor you", "Hello"])

    def test_a_file_that_would_be_misread_is_refused(self):
        for content, reason in [
            (b"id,body\n1,hello\n2,Text\n3,more\n", "needs the columns text"),
            (b"text,text\na,b\n", "several columns"),
            (b'id\ttext\n1\t"An offer\n2\tHello\n3\tA screen of 5"\n', "would swallow the next rows"),
            ("text\n我的包裹迟到了\n".encode("gb2312"), "save it as CSV UTF-8"),
        ]:
            (self.home / "job.csv").write_bytes(content)
            self.assertIn(reason, self.label("job.csv", status=1)[1])

    def test_json_lines_have_one_name_for_each_added_column(self):
        self.serve(*AGENTS)
        rows = [{"text": "Page\fNaN", "score": float("nan")}, {"text": "An offer", "answer": "gold"}]
        (self.home / "job.jsonl").write_text("\n".join(map(json.dumps, rows)))
        self.label("job.jsonl")
        written = [json.loads(line) for line in (self.home / "job.labelled.jsonl").read_text().splitlines()]
        self.assertEqual([row["swarm_answer"] for row in written], ["ham", "spam"])
        self.assertEqual((written[0]["text"], written[0]["score"]), ("Page\fNaN", None))

    def test_a_silent_agent_is_named_and_its_rows_are_asked_again(self):
        self.serve("ada", "bob")
        (self.home / "job.csv").write_text("text\n" + "".join(f"Hello, {number}\n" for number in range(12)))
        self.assertIn("cyd is not answering", self.label("job.csv", "--seconds", "2", status=1)[1])
        self.serve("cyd")
        counts, _ = self.label("job.csv")
        self.assertEqual((counts["rows"], counts["incomplete"], counts["disputed"]), (12, 0, 0))
        self.assertEqual(self.output()[11]["text"], "Hello, 11")

    def test_the_models_of_agent_run_label_rows(self):
        models = self.enterContext(Models())
        self.addCleanup(models.shutdown)
        models.script = lambda _: {"content": json.dumps({"reasoning": "It is kind.", "answer": "ham"})}
        agents = self.enterContext(subprocess.Popen([PROGRAM, "agent", "run", *models.options], cwd=self.home))
        self.addCleanup(agents.terminate)
        eventually(lambda: {"alpha", "beta", "gamma"} <= {agent.name for agent in self.client("judge").agents.list()})
        (self.home / "job.csv").write_text("text\nHello\n")
        self.label("job.csv", respondents="alpha,beta,gamma")
        self.assertEqual([self.output()[0][name] for name in ("answer", "gamma")], ["ham", "ham"])


if __name__ == "__main__":
    unittest.main()
