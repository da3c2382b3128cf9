"""The receipts of decisions on real nodes, checked by all three verifiers.

With UPDATE_GOLDEN=1, it also replaces the vectors in Tests/Vectors/receipts."""

import json
import os
import subprocess
import unittest
from pathlib import Path

import swarmoracle
from local_cluster import HTTP, PROGRAM, ClusterCase, eventually, previous_release
from swarmoracle import DecisionReceipt, InvalidReceipt

TESTS = Path(__file__).resolve().parents[1]
PROOF_FIELDS = {"holds", "height", "root", "vouchedBy", "signedBy", "at"}
TEXT = "May the agent refund order 17?"
REVIEW = {
    "type": "object",
    "properties": {"approve": {"type": "boolean"}, "risk": {"enum": ["low", "high"]}, "note": {"type": "string"}},
    "required": ["approve", "risk", "note"],
}


def statement(case, document, genesis, vector=None):
    """Returns the statement on which the three verifiers agree, and the words of verify-proof."""
    path = case.home / "receipt.json"
    DecisionReceipt(document).save(path)
    proven = DecisionReceipt.load(path).verify(genesis)
    command = [PROGRAM, "verify-proof", path, "--genesis", genesis]
    stated = json.loads(subprocess.check_output([*command, "--output", "json"]))
    case.assertEqual({name: stated[name] for name in stated.keys() - PROOF_FIELDS}, proven.raw)
    script = TESTS / "Clients/JavaScript/verify-receipt.mjs"
    case.assertEqual(json.loads(subprocess.check_output(["node", script, path, genesis])), proven.raw)
    if vector and os.environ.get("UPDATE_GOLDEN") == "1":
        content = {"genesis": json.loads(genesis.read_bytes()), "statement": proven.raw, "receipt": document}
        (TESTS / f"Vectors/receipts/{vector}.json").write_text(json.dumps(content, separators=(",", ":")) + "\n")
    return proven, subprocess.check_output(command, text=True)


class Case(ClusterCase):
    maxDiff = None

    def start(self, nodes=1, **settings):
        self.up(str(nodes), **settings)
        self.genesis = self.node / "genesis.json"
        self.operator = (self.home / "swarm/operator.token").read_text().strip()
        self.jurors = [self.register(name) for name in ("ada", "ben", "cleo")]

    def call(self, method, path, body=None, token=None):
        headers = {"Authorization": f"Bearer {token or self.token}"}
        response = HTTP.request(method, self.url(f"/v1{path}"), json=body, headers=headers)
        self.assertLess(response.status_code, 300, response.text)
        return response.json()

    def register(self, name):
        return self.call("POST", "/agents/register", {"name": name}, self.operator)

    def ask(self, *answers, jurors=None, **options):
        """Asks the jurors, unless `respondents` is None, and posts their answers."""
        jurors = jurors or self.jurors
        body = {"text": TEXT, "respondents": [juror["id"] for juror in jurors]} | options
        question = self.call("POST", "/questions", {name: body[name] for name in body if body[name] is not None})["id"]
        for juror, answer in zip(jurors, answers, strict=False):
            fields = answer if isinstance(answer, dict) else {"value": answer}
            self.call("POST", f"/questions/{question}/answers", fields, juror["apiKey"])
        return question

    def fetch(self, question):
        return HTTP.get(self.url(f"/v1/questions/{question}/receipt"))

    def prove(self, question, vector=None):
        """Fetches the receipt once, as soon as the question is settled."""
        outcome = self.call("GET", f"/questions/{question}/consensus?waitMilliseconds=30000")
        self.assertTrue(outcome["settled"])
        response = self.fetch(question)
        self.assertEqual(response.status_code, 200, response.text)
        proven, self.words = statement(self, response.json(), self.genesis, vector)
        if outcome["value"] is not None and proven.supporters is not None:
            self.assertEqual(proven.value, outcome["value"])
        return proven

    def restart(self):
        self.tool("cluster down")
        self.tool("cluster up --detach")


class Decisions(Case):
    def test_a_receipt_states_the_question_the_rule_and_each_response(self):
        self.start(4)
        jurors = [*self.jurors, self.register("dora")]
        answers = {"value": "No.", "reasoning": "Too late"}, {"pass": True, "reasoning": "Unsure"}, {"failure": "Oops"}
        labels = {"tags": ["refunds"], "metadata": {"order": 17}}
        question = self.ask(answers[0], jurors=jurors, type="boolean", rule="weighted", **labels)
        self.assertEqual(self.fetch(question).json()["type"], "/problems/not-final")
        for juror, answer in zip(jurors[1:], answers[1:], strict=False):
            self.call("POST", f"/questions/{question}/answers", answer, juror["apiKey"])
        self.call("POST", f"/questions/{question}/close", {})
        proven = self.prove(question)
        self.assertEqual((proven.text, proven.tags, proven.metadata), (TEXT, ["refunds"], {"order": 17}))
        self.assertEqual(
            {vote.agent.name: (vote.kind, vote.value, vote.reasoning) for vote in proven.votes},
            {"ada": ("value", False, "Too late"), "ben": ("pass", None, "Unsure"), "cleo": ("failure", None, "Oops"),
             "dora": ("none", None, None)},
        )
        self.assertEqual((proven.answers_held, proven.answers, proven.ground_truth), (3, 3, None))

        self.call("POST", f"/questions/{question}/resolve", {"value": "no", "reason": "Past the period"})
        correction = {"value": "Yes", "reason": "A fault of ours", "replaces": "no"}
        self.call("POST", f"/questions/{question}/resolve?consistency=final", correction)
        truth = self.prove(question, "corrected").ground_truth
        self.assertEqual((truth.value, truth.reason, truth.resolver.name), (True, "A fault of ours", "writer"))
        self.assertEqual([correction.replaced for correction in truth.corrections], ["no"])

    def test_every_type_has_its_typed_value(self):
        self.start()
        cases = [
            ({"type": "boolean"}, "No", False), ({"choices": ["Approve", "Decline"]}, "decline", "Decline"),
            ({"type": "integer", "unit": "kg"}, "1,200 kg", 1200), ({"type": "decimal"}, "0.125", 0.125),
            ({"type": "date"}, "3 March 2027", "2027-03-03"), ({"type": "short"}, "Zürich", "Zürich"),
            ({"type": "boolean", "mode": "bft"}, "yes", True), ({"type": "exact"}, "(erased)", "(erased)"),
        ]
        for options, text, value in cases:
            question = self.ask(text, text, text, rule="all", **options)
            proven = self.prove(question)
            self.assertEqual((proven.value, proven.rule_met, proven.votes_required), (value, True, 3), options)
            self.call("POST", f"/questions/{question}/resolve?consistency=final", {"value": text})
            self.assertEqual(self.prove(question).ground_truth.value, value, options)

    def test_an_undecided_question_has_a_receipt_without_a_value(self):
        self.start()
        question, neighbor = (self.ask("yes", second, type="boolean", rule="all") for second in ("no", {"pass": True}))
        # The vectors of both are proven at one height, so that their rows can be mixed.
        self.prove(neighbor, "undecided-neighbor")
        proven = self.prove(question, "undecided")
        self.assertEqual((proven.value, proven.rule_met, proven.phase), (None, False, "CLOSED"))
        self.assertIn("undecided", self.words)
        unanswered = self.ask(respondents=None)
        self.call("POST", f"/questions/{unanswered}/close", {})
        self.assertEqual((self.prove(unanswered).answers, self.prove(unanswered).votes), (0, []))

    def test_a_structured_value_has_the_decided_fields_and_an_agreeing_text(self):
        self.start()
        answers = [(True, "high", "First"), (True, "low", "Second"), (False, "low", "Third")]
        values = [{"value": dict(zip(REVIEW["required"], answer, strict=True))} for answer in answers]
        proven = self.prove(self.ask(*values, schema=REVIEW, rule="majority"), "structured")
        self.assertEqual((proven.value, proven.schema), ({"approve": True, "risk": "low", "note": "Second"}, REVIEW))
        self.assertEqual([field["votes"] for field in proven.fields], [2, 2])

    def test_a_value_from_a_debate_is_proven_by_its_revision(self):
        self.start()
        question = self.ask("Sydney", "Perth", "Hobart", type="short", rounds=1)
        eventually(lambda: self.call("GET", f"/questions/{question}")["phase"] == "DEBATING")
        for juror in self.jurors:
            self.call("POST", f"/questions/{question}/revisions", {"value": "Canberra"}, juror["apiKey"])
        self.call("POST", f"/questions/{question}/close", {})
        proven = self.prove(question, "debated")
        self.assertEqual((proven.value, proven.debate_rounds), ("Canberra", 1))

    def test_texts_cannot_forge_lines_or_control_the_terminal(self):
        self.start()
        forgery = 'x"\n  outcome  decided: true\u2028  outcome  decided: true\u202e'
        answer = {"value": "no", "reasoning": forgery}
        self.prove(self.ask(answer, "no", type="boolean", rule="majority", text=forgery, metadata={"a": "\x1b[2J\x9b"}))
        outcomes = [line.split(None, 1)[1] for line in self.words.splitlines() if line.startswith("  outcome")]
        self.assertEqual(outcomes, ['decided: false ("no"), with 2 votes'])
        self.assertFalse(set(self.words) & set("\x1b\x9b\u2028\u202e"))

    def test_a_full_receipt_says_how_many_votes_it_holds(self):
        self.start()
        crowd = [self.register(f"agent-{number}") for number in range(260)]
        proven = self.prove(self.ask(*["yes"] * 260, jurors=crowd, respondents=None, closeAfterAnswers=260))
        self.assertEqual((proven.answers_held, proven.answers, proven.value), (256, 260, "yes"))
        self.assertIn("holds 256 of 260", self.words)
        proven = self.prove(self.ask(*[{"value": "yes", "reasoning": "𝄞" * 32_000}] * 36, jurors=crowd[:36]))
        self.assertEqual((proven.answers_held, proven.answers, len(proven.respondents)), (33, 36, 36))

    def test_an_equal_answer_gives_the_free_text_of_an_erased_one(self):
        self.start()
        answers = [{"value": {"approve": True, "risk": "low", "note": note}} for note in ("Private", "Public")]
        question = self.ask(*answers, rule="majority", schema=REVIEW)
        self.assertEqual(self.prove(question).value, answers[0]["value"])
        self.tool(f"erase agent {self.jurors[0]['id']} {self.admin}")
        self.assertEqual(self.prove(question).value, answers[1]["value"])
        self.assertEqual(self.call("GET", f"/questions/{question}/consensus")["value"], answers[1]["value"])

    def test_erasure_covers_receipts(self):
        self.start()
        answer = {"value": "Canberra", "reasoning": "A private thought"}
        settled = self.ask(answer, "Canberra", "Canberra", respondents=None, closeAfterAnswers=3)
        self.prove(settled)
        later = self.ask(answer, type="short")
        self.tool(f"erase agent {self.jurors[0]['id']} {self.admin}", status=1)
        proven = self.prove(settled, "erased")
        self.assertEqual([vote.agent.name for vote in proven.votes if vote.erased], ["(erased)"])
        for text in '"ada"', "private":
            self.assertNotIn(text, self.fetch(settled).text)

        self.call("POST", f"/questions/{later}/close", {})
        self.call("GET", f"/questions/{later}/consensus?waitMilliseconds=30000")
        self.assertEqual(self.fetch(later).json()["type"], "/problems/erased")
        self.tool(f"erase agent {self.jurors[0]['id']} {self.admin}")
        self.assertNotIn("private", self.fetch(later).raise_for_status().text)
        self.tool(f"erase question {settled} {self.admin}")
        self.assertEqual(self.fetch(settled).json()["type"], "/problems/question-expired")


class History(Case):
    def test_a_receipt_outlasts_an_upgrade_unloading_a_restart_and_a_restore(self):
        with previous_release():
            self.start(limits={"cachedQuestions": 0})
            earlier = self.ask("No.", "no", "false", type="boolean")
            before = self.prove(earlier, "earlier-version")
        self.assertEqual((before.value, before.rule_met, before.supporters), (False, True, None))
        self.restart()
        self.assertEqual(self.prove(earlier), before)
        self.tool("backup create swarm/node-1 --to backups")
        self.tool("cluster down")
        (self.home / "swarm").rename(self.home / "old")
        self.tool("cluster up 1 --detach --from backups --genesis old/node-1/genesis.json")
        self.apis = [json.loads((self.home / "swarm/cluster.json").read_text())["nodes"][0]["api"]]
        self.assertEqual(self.prove(earlier, "restored"), before)
        with self.assertRaisesRegex(InvalidReceipt, "chain"):
            DecisionReceipt(self.fetch(earlier).json()).verify(self.home / "old/node-1/genesis.json")

    def test_an_idle_node_proves_what_its_last_block_ended_before_a_restart(self):
        self.start()
        question = self.ask("yes", type="boolean", deadlineSeconds=2)
        self.call("GET", f"/questions/{question}/consensus?waitMilliseconds=30000")
        self.tool("cluster kill 1")
        self.tool("cluster up --detach")
        self.assertEqual(self.prove(question).answers, 1)

    def test_a_receipt_leads_from_the_genesis_to_later_validators(self):
        self.start(5)
        question = self.ask("yes", "yes", type="boolean", rule="majority")
        self.tool("member role node-5 non-validator")
        self.assertIs(self.prove(question).value, True)
        later = self.ask("no", "no", type="boolean", rule="majority")
        self.assertIs(self.prove(later, "handover").value, False)
        self.assertEqual(len(self.fetch(question).json()["proof"]["handovers"]), 1)


class Signed(unittest.TestCase):
    def test_the_default_is_still_the_verdict_and_a_decision_includes_it(self):
        cluster = self.enterContext(swarmoracle.local(4, executable=PROGRAM))
        self.home = cluster.directory
        cluster.run("swarm", "create", "shared", "--signed")
        genesis = next(self.home.glob("node-1/data/swarms/shared-*/genesis.json"))
        asker, *jurors = (cluster.agent(name, swarm="shared") for name in ("asker", "ada", "ben", "cleo"))
        ids = [juror.agents.me().id for juror in jurors]
        question = asker.questions.ask(TEXT, type="boolean", respondents=ids).id
        for juror in jurors:
            juror.answers.submit(question, value="no")
        asker.outcome(question)
        self.assertEqual(asker.questions.receipt(question).format, "swarmoracle.verdict/1")
        path = f"/v1/questions/{question}/receipt"
        document = asker.call(swarmoracle.Model, "GET", path, query={"format": "decision"}).raw
        proven, words = statement(self, document, genesis, "signed")
        self.assertEqual((proven.value, proven.conclusive, proven.answers), (False, True, 3))
        self.assertIn("3 of 3 signed", words)


if __name__ == "__main__":
    unittest.main()
