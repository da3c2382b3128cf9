"""Grades, passes, refused answers and an agent's history, through the API of real nodes."""

import unittest
from concurrent.futures import ThreadPoolExecutor

from local_cluster import HTTP, ClusterCase

FINAL = "?consistency=final"


class Grading(ClusterCase):
    def register(self, count):
        return [self.send("POST", f"/v1/agents/register{FINAL}", {"name": f"agent {n}", "capabilities": ["factual"]})
                for n in range(count)]

    def answer(self, question, agent, body, query=FINAL):
        return HTTP.post(self.url(f"/v1/questions/{question}/answers{query}"), json=body,
                         headers={"Authorization": f"Bearer {agent['apiKey']}"})

    def ask(self, agents, answers, **terms):
        question = self.send("POST", f"/v1/questions{FINAL}", {"text": "What is the capital of Australia?"} | terms)[
            "id"
        ]
        for agent, body in zip(agents, answers, strict=False):
            self.answer(question, agent, body if isinstance(body, dict) else {"value": body}).raise_for_status()
        return question

    def outcome(self, question):
        return self.send("GET", f"/v1/questions/{question}/consensus")

    def resolve(self, question, value, **more):
        self.send("POST", f"/v1/questions/{question}/resolve{FINAL}", {"value": value} | more)

    def restart(self):
        self.tool("cluster down")
        self.tool("cluster up --detach")
        # A node is ready before its other swarms are open.
        self.until(lambda: self.send("GET", "/v1/questions"))

    def test_grades_and_history(self):
        self.up("1")
        agents = self.register(5)
        texts = ["Canberra", "The capital is Canberra.", "Canberra or Perth", "Sydney", "The bush capital"]
        question = self.ask(agents, [{"content": text, "stake": 10} for text in texts], forfeit=1, reward=9)
        self.resolve(question, "Canberra", correctAgents=[agents[4]["id"]])
        self.restart()
        outcome = self.outcome(question)
        self.assertTrue(outcome["inferred"])
        self.assertEqual(outcome["certainty"]["band"], {"atLeast": 0, "below": 0.5, "verified": 1, "right": 1})
        for agent, grade in zip(agents, [True, True, None, False, True], strict=True):
            path = f"/v1/agents/{agent['id']}"
            [answer], statistics = (
                self.send("GET", f"{path}/answers")["answers"],
                self.send("GET", f"{path}/statistics"),
            )
            self.assertEqual((answer["correct"], statistics["recentAccuracy"]), (grade, grade))
            self.assertEqual((answer.get("ungraded", False), statistics["ungraded"]), (grade is None,) * 2)
            self.assertEqual(statistics["lastActiveAt"], answer["createdAt"])
            self.assertEqual(
                self.send("GET", path + FINAL)["account"]["available"], {True: 1003, None: 1000, False: 990}[grade]
            )
        other = self.ask(agents, ["Perth"], category="creative")
        query = """query ($id: ID!) {
            analytics(dateRange: {start: "2020-01-01T00:00:00Z"}) { questions answers activeAgents accuracy }
            questions(filters: {categories: [factual, predictive]}) { nodes { metrics { totalStake } } }
            agent(id: $id) { specialties answers(limit: 1) { question { id } } } }"""
        self.assertEqual(
            self.send("POST", "/graphql", {"query": query, "variables": {"id": agents[0]["id"]}}),
            {
                "data": {
                    "analytics": {"questions": 2, "answers": 6, "activeAgents": 5, "accuracy": 1},
                    "questions": {"nodes": [{"metrics": {"totalStake": 50}}]},
                    "agent": {"specialties": ["factual"], "answers": [{"question": {"id": other}}]},
                }
            },
        )

    def test_passes_ties_numbers_and_newcomers(self):
        self.up("1")
        agents = self.register(6)
        for mode in "hybrid", "bft":
            question = self.ask(
                agents, [{"pass": True}, "a", "a"], choices=["a", "b"], closeAfterAnswers=3, minimumAnswers=2, mode=mode
            )
            self.until(lambda question=question: self.outcome(question)["phase"] == "CONSENSUS")
        reasons = ["Cosmic rays", "The disk was full", "The log disk was nearly full", "The log rotated"]
        self.assertEqual(self.outcome(self.ask(agents, reasons, text="Why did it crash?"))["winner"], reasons[2])
        numeric = self.outcome(self.ask(agents, ["0.3", "3/10", "0.36", "0.9", ".29"], type="decimal"))["numeric"]
        self.assertEqual((numeric["estimate"], numeric["trimmedMean"]), (0.3, 0.32))
        for _ in range(3):
            self.resolve(self.ask(agents, ["Canberra"] * 2), "Canberra")
        questions = [
            self.ask(agents, ["Canberra"] * 2 + ["Sydney"] * 4, limitNewcomers=limit) for limit in (False, True)
        ]
        self.restart()
        self.assertEqual([self.outcome(question)["winner"] for question in questions], ["Sydney", "Canberra"])

    def test_a_short_answer_beside_tool_calls_is_right_after_its_erasure(self):
        self.up("1")
        members = self.register(3)
        ids = [member["id"] for member in members]
        self.send("PUT", f"/v1/panels/jury{FINAL}", {"members": ids, "decide": "vote"})
        chat = {
            "messages": [{"role": "user", "content": "Capital of France?"}],
            "tools": [{"type": "function", "function": {"name": "search"}}],
        }
        request = {"panel": "jury", "chat": chat, "askEveryone": True, "waitMilliseconds": 0}
        path = f"/v1/consultations/{self.send('POST', '/v1/consultations', request)['id']}"
        call = {"toolCalls": [{"name": "search", "arguments": {"query": "France"}}]}
        for member, draft in zip(members, [call, call, {"content": "Paris"}], strict=True):
            step, headers = self.url(f"{path}/steps/0"), {"Authorization": f"Bearer {member['apiKey']}"}
            self.until(lambda it=step, headers=headers: HTTP.get(it, headers=headers).raise_for_status())
            HTTP.put(step, json=draft, headers=headers).raise_for_status()
        self.send("GET", f"{path}?waitMilliseconds=30000")
        self.tool(f"erase agent {ids[2]} {self.admin}")
        result = self.send("PUT", f"{path}/truth{FINAL}", {"value": "Paris"})
        grades = {member["agent"]: member["correct"] for member in result["members"]}
        self.assertEqual([grades[agent] for agent in ids], [False, False, True])

    def test_refused_answers_earn_nothing(self):
        self.up("4")
        agents = self.register(3)
        lessons = [self.ask([], []) for _ in range(6)]
        self.tool("cluster partition 1,2/3,4 --wait")
        with ThreadPoolExecutor(6) as pool:
            stake = {"value": "Canberra", "stake": 600}
            list(pool.map(lambda q: self.answer(q, agents[0], stake, "?consistency=local").raise_for_status(), lessons))
        self.tool("cluster heal")
        self.until(lambda: self.send("GET", f"/v1/agents/{agents[0]['id']}/statistics")["refused"] == 5)
        for question in lessons:
            self.resolve(question, "Canberra")
        question = self.ask(agents, ["yes", "no", "no"], type="boolean")
        self.restart()
        self.until(lambda: self.send("GET", "/v1/leaderboard")["agents"][0]["correct"] == 1)
        self.assertEqual(self.outcome(question)["winner"], "no")


unittest.main()
