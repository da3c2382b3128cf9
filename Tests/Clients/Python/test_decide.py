"""`decide`, the types of answers, and the truth values of results, against a fake node."""

import asyncio
import copy
import dataclasses
import enum
import json
import unittest
from collections import defaultdict
from typing import Literal
from unittest import mock
from urllib.parse import urlsplit

import pydantic
import swarmoracle
from fake_node import FakeNode, problem
from swarmoracle import AsyncSwarmOracle, NoDecision, SwarmOracle, _deciding, _outcome
from swarmoracle._answer_types import AnswerType

IDS = {name: f"{digit * 8}-0000-0000-0000-000000000000" for name, digit in (("ada", "a"), ("ben", "b"), ("cleo", "c"))}
OPEN = {"settled": False, "phase": "OPEN", "endsAt": "2000-01-01T00:00:00.000Z"}
UNDECIDED = OPEN | {"settled": True, "phase": "CLOSED", "value": None, "decidedBy": None}


class Risk(enum.Enum):
    LOW = "low"
    HIGH = "high"


class Verdict(enum.Enum):
    APPROVE = "yes"
    DECLINE = "no"


class Finding(pydantic.BaseModel):
    model_config = pydantic.ConfigDict(strict=True)
    risk: Risk
    count: int = pydantic.Field(alias="n", ge=0)


@dataclasses.dataclass
class Report:
    finding: Finding
    labels: set[Risk]
    cost: float | None = None


@dataclasses.dataclass
class Chain:
    next: "Chain | None"


def decided(value, answer=None, by="agents", **fields):
    return UNDECIDED | {"phase": "CONSENSUS", "value": value, "answer": answer, "decidedBy": by} | fields


class Jury(FakeNode):
    """`scripts` has the responses by a path's last part. The last one of each is repeated."""

    def __init__(self):
        self.scripts = defaultdict(list)
        self.scripts["agents"] = [{"agents": [{"id": agent, "name": name} for name, agent in IDS.items()]}]
        self.scripts["me"] = [{"id": IDS["cleo"]}]
        self.scripts["questions"] = [{"id": "q"}]
        self.scripts["responses"] = [{"responses": []}]
        super().__init__(self._respond)

    def sent(self, part):
        return [request for request in self.requests if urlsplit(request["path"]).path.endswith(part)]

    def _respond(self, request):
        script = self.scripts[urlsplit(request["path"]).path.rpartition("/")[2]]
        response = script.pop(0) if len(script) > 1 else script[0]
        return (200, response) if isinstance(response, dict) else response


class Case(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch.object(_deciding, "PAUSE_SECONDS_MAX", 0))
        self.enterContext(mock.patch.object(_outcome, "FIRST_PAUSE", 0))
        self.node = self.enterContext(Jury())
        self.swarm = self.enterContext(SwarmOracle(self.node.url, token="so_asker"))

    def decide(self, *outcomes, jurors=("ada", "ben"), **options):
        self.node.scripts["consensus"] = list(outcomes)
        return self.swarm.decide("May the agent go on?", jurors, **options)

    def asked(self):
        return self.node.sent("/questions")[-1]["body"]


class Decisions(Case):
    def test_a_no_is_false_and_the_decision_has_no_truth_value(self):
        self.node.scripts["responses"] = [
            {"responses": [{"agent": "a", "name": "ada", "kind": "value", "value": False}], "next": "2"},
            {"responses": [{"agent": "b", "name": "ben", "kind": "none"}]},
        ]
        decision = self.decide(OPEN, decided(False), key="ticket")
        self.assertIs(decision.value, False)
        self.assertEqual([*map(str, decision.responses)], ["ada: False", "ben did not answer"])
        self.assertRaises(TypeError, bool, decision)
        self.assertRaises(TypeError, bool, decision.responses[0])
        self.assertEqual(repr(decision), "Decision(value=False, decided_by='agents', question_id='q')")
        self.assertEqual(self.asked(), {
            "text": "May the agent go on?", "type": "boolean", "rule": "majority", "deadlineSeconds": 300,
            "respondents": [IDS["ada"], IDS["ben"]],
        })
        self.assertEqual(self.node.sent("/questions")[0]["headers"]["Idempotency-Key"], "ticket")

    def test_without_a_decision_the_error_holds_the_responses(self):
        self.node.scripts["responses"] = [{"responses": [
            {"agent": "a", "name": "ada", "kind": "pass", "reason": "Not my field."},
            {"agent": "b", "name": "ben", "kind": "failure", "error": "OSError"},
        ]}]
        with self.assertRaisesRegex(NoDecision, "'all' was not met .ada passed: Not my field.; ben failed") as caught:
            self.decide(UNDECIDED | {"winner": "yes"}, type=bool, rule="all")
        self.assertEqual([response.kind for response in caught.exception.responses], ["pass", "failure"])

    def test_a_ground_truth_counts_only_with_a_review(self):
        truth = decided(True, by="resolver", resolution={"resolver": "first", "reason": "Checked."})
        self.assertRaisesRegex(NoDecision, "review=True", self.decide, truth, type=bool)
        truth["resolution"]["corrections"] = [{"resolver": "second"}]
        decision = self.decide(UNDECIDED, UNDECIDED, truth, type=bool, review=True, tags=["deploy"])
        self.assertEqual((decision.value, decision.reviewer, decision.reason), (True, "second", "Checked."))
        self.assertEqual(self.asked()["tags"], ["deploy", "review"])
        self.assertIn("until=resolved", self.node.sent("/consensus")[-1]["path"])

    def test_a_refused_question_waits_for_no_review(self):
        refused = UNDECIDED | {"refusedBecause": "it was late"}
        self.assertRaisesRegex(NoDecision, "it was late", self.decide, refused, review=True)

    def test_an_inconclusive_verdict_is_no_decision(self):
        error = swarmoracle.Inconclusive()
        error.result = swarmoracle.TentativeOutcome(decided(True))
        with mock.patch.object(self.swarm, "_outcome", side_effect=error):
            self.assertRaises(NoDecision, self.decide, type=bool)

    def test_it_outlasts_an_outage_but_not_a_refusal(self):
        outage = [problem("no-finality", 503), problem("internal", 500), problem("too-many-writes", 429)] * 2
        self.assertIs(self.decide(*outage, decided(True), type=bool).value, True)
        self.assertEqual(len(self.node.sent("/questions")), 1)
        self.assertRaises(swarmoracle.Unauthenticated, self.decide, problem("unauthenticated", 401), review=True)

    def test_without_a_review_its_patience_ends(self):
        with mock.patch.multiple(_deciding, PATIENCE_SECONDS=-1, WAIT_SECONDS=0):
            self.assertRaises(swarmoracle.OutcomeTimeout, self.decide, OPEN, timeout=0.5)
            self.assertRaises(swarmoracle.NoFinality, self.decide, problem("no-finality", 503), timeout=0.5)

    def test_closing_the_client_ends_the_wait(self):
        def close(_):
            self.swarm.close()
            return 200, UNDECIDED

        with mock.patch.object(self.node, "_answers", [(200, {"id": "q"}), close]):
            self.assertRaises(swarmoracle.ClientClosed, self.decide, jurors=[IDS["ada"]], review=True)

    def test_the_receipt_is_fetched_on_first_use(self):
        self.node.scripts["receipt"] = [problem("not-final", 409), {"format": "swarmoracle.decision/1"}]
        decision = self.decide(decided(True), type=bool)
        self.assertEqual(self.node.sent("/receipt"), [])
        self.assertEqual(decision.receipt.document["format"], "swarmoracle.decision/1")

    def test_the_async_client_decides_with_either_kind_of_client_as_a_juror(self):
        async def main():
            async with AsyncSwarmOracle(self.node.url) as swarm:
                await swarm.questions.ask("Which risk is it?", type=Risk, respondents=[swarm, "ben"])
                self.assertEqual(self.asked()["respondents"], [IDS["cleo"], IDS["ben"]])
                return await swarm.decide("Which risk is it?", [self.swarm, "ada"], type=Risk)

        self.node.scripts["consensus"] = [decided("high", "high")]
        self.assertIs(asyncio.run(main()).value, Risk.HIGH)
        self.assertEqual(self.asked()["respondents"], [IDS["ada"], IDS["cleo"]])

    def test_ids_need_no_lookup(self):
        self.swarm.questions.ask("Which risk is it?", type=Risk, respondents=IDS.values(), consistency="final")
        [request] = self.node.requests
        self.assertEqual(request["path"], "/v1/questions?consistency=final")
        self.assertEqual(request["body"]["choices"], ["low", "high"])

    def test_bad_arguments_ask_nothing(self):
        self.node.scripts["agents"][0]["agents"].append({"id": "other", "name": "cleo"})
        for error, words, options in [
            (ValueError, "no agent is named dan", {"jurors": ["dan"]}),
            (ValueError, "2 agents are named cleo", {"jurors": ["cleo"]}),
            (ValueError, "twice", {"jurors": ["ada", IDS["ada"].upper()]}),
            (ValueError, "at least one", {"jurors": []}),
            (TypeError, "not strings", {"jurors": "ada"}),
            (ValueError, "timeout", {"timeout": 0}),
            (TypeError, "review", {"review": "no"}),
            (TypeError, "'rules'", {"rules": "all"}),
            (TypeError, "omit choices", {"type": Risk, "choices": ["a", "b"]}),
            (TypeError, "cannot be <class 'dict'>", {"type": dict}),
            (TypeError, "recursive", {"type": Chain}),
        ]:
            with self.subTest(words):
                self.assertRaisesRegex(error, words, self.decide, **options)
        self.assertEqual(self.node.sent("/questions"), [])


class Types(Case):
    def test_a_value_comes_back_as_the_callers_type(self):
        for annotation, terms, value, text, expected in [
            (int, {"type": "integer"}, 0, "0", 0),
            (float, {"type": "decimal"}, 2, "2", 2.0),
            (str, {"type": "short"}, "Bern", "Bern", "Bern"),
            ("date", {"type": "date"}, "2020-01-02", "2 Jan 2020", "2020-01-02"),
            (Verdict, {"choices": ["yes", "no"]}, False, "no", Verdict.DECLINE),
            (Literal[1, 2], {"choices": ["1", "2"]}, 2, "2", 2),
            ([True, False], {"choices": ["true", "false"]}, False, "false", False),
            ([Risk.HIGH, Risk.LOW], {"choices": ["high", "low"]}, "low", "low", Risk.LOW),
            (set[Risk], {"schema": {"type": "array", "items": {"enum": ["low", "high"]}}}, ["low"], "", {Risk.LOW}),
            (list[Risk], {}, [], "", []),
            ({"type": "object"}, {"schema": {"type": "object"}}, {"a": 1}, "", {"a": 1}),
            (Finding, {}, {"risk": "low", "n": 2}, "", Finding(risk=Risk.LOW, n=2)),
        ]:
            with self.subTest(annotation):
                result = self.decide(decided(value, text), type=annotation).value
                self.assertEqual((result, type(result)), (expected, type(expected)))
                self.assertLessEqual(terms.items(), self.asked().items())

    def test_a_choice_that_means_no_is_false(self):
        value = self.decide(decided(False, "no"), choices=["yes", "no"]).value
        self.assertEqual((value, bool(value), json.dumps(value)), ("no", False, '"no"'))

    def test_a_dataclass_survives_the_round_trip(self):
        report, answer_type = Report(Finding(risk=Risk.LOW, n=1), {Risk.LOW, Risk.HIGH}), AnswerType(Report, None)
        sent = swarmoracle._work.body_of(report, is_structured=True)["value"]
        self.assertEqual(sent, {"finding": {"risk": "low", "n": 1}, "labels": ["high", "low"], "cost": None})
        self.assertEqual(answer_type.value(sent, None), report)
        schema = answer_type.terms["schema"]
        self.assertEqual((schema["required"], [*schema["$defs"]]), (["finding", "labels"], ["Risk"]))

    def test_a_value_that_the_model_rejects_is_no_decision(self):
        self.assertRaisesRegex(NoDecision, "given type", self.decide, decided({"risk": "low", "n": -1}), type=Finding)

    def test_a_false_that_an_untyped_question_has_stored_as_text_is_false(self):
        for text, truth in ("false", False), ("true", True), ("falsehood", True):
            outcome = swarmoracle.TentativeOutcome(decided(text, text, winner=text))
            for field in outcome.answer, outcome.winner, outcome.value:
                self.assertEqual((field, bool(field)), (text, truth))

    def test_the_texts_of_a_boolean_outcome_have_its_truth_value(self):
        self.node.scripts["consensus"] = [decided(False, "false", winner="Yes.", winnerValue=True, question="q")]
        for outcome in self.swarm.outcome("q"), self.swarm.questions.consensus_final("q"):
            self.assertEqual((outcome.answer, outcome.winner, outcome.value), ("false", "Yes.", False))
            self.assertEqual((bool(copy.deepcopy(outcome.answer)), bool(outcome.winner)), (False, True))
            self.assertRaises(TypeError, bool, outcome)
            self.assertRegex(repr(outcome), r"^Outcome\(question='q', phase='CONSENSUS', settled=True, value=False")
