"""Independent votes on real nodes: proofs, the change feed and signing clients.

Tests/Clients/suite.sh EXECUTABLE independence [CLASS...]
"""

import unittest

from local_cluster import HTTP, eventually
from respondents import Case
from swarmoracle import SwarmOracle

MARKER = "Wollongong"


class Ledger(Case):
    def setUp(self):
        self.start("1")
        self.populate()
        self.tokens["exporter"] = self.client("admin").agents.register("sink", exporter=True).api_key
        self.question = self.ask(choices=None)

    def get(self, path, reader=None, **query):
        headers = {"Authorization": f"Bearer {self.tokens[reader]}"} if reader else {}
        return HTTP.get(f"{self.apis[0]}/v1{path}", params=query, headers=headers)

    def feed(self, cursor, reader=None, tables="answers", limit=1):
        """Returns the changes after a cursor, and the next cursor."""
        changes, more = [], True
        while more:
            response = self.get("/ledger/changes", reader, after=cursor, tables=tables, limit=limit)
            page = response.raise_for_status().json()
            self.assertLessEqual(len(page["changes"]), limit)
            changes += page["changes"]
            cursor, more = page["next"], page["more"]
        return changes, cursor

    def test_no_proof_shows_an_open_answer(self):
        answers = self.client("first").answers
        operation = answers.submit(self.question, value=MARKER, stake=1, consistency="final").operations[0]
        [row] = [change["row"] for change in self.feed("0", "admin")[0]]
        traces = MARKER.lower(), MARKER.encode().hex(), row["answer_key"]
        parameters = HTTP.get(f"{self.apis[0]}/openapi.json").json()["paths"]["/v1/proofs/row/{table}/{key}"]
        [tables] = [one["schema"]["enum"] for one in parameters["get"]["parameters"] if one.get("name") == "table"]
        keys = self.question, self.ids["first"], f"{self.question}/{self.ids['first']}"
        reads = [(f"/proofs/row/{table}/{key}", {}) for table in tables for key in keys]
        reads += [(f"/proofs/operation/{operation}", {}), (f"/operations/{operation}/proof", {})]
        reads += [(f"/operations/{operation}/receipt", {"proof": "true"}), ("/ledger/changes", {"version": 2})]
        reads += [("/ledger/blocks", {"limit": 64})]

        def leaks(reader):
            texts = {path: self.get(path, reader, **query).text.lower() for path, query in reads}
            return [path for path, text in texts.items() if any(trace in text for trace in traces)]

        eventually(lambda: len(leaks("admin")) >= 5)
        for reader in None, "second", "asker":
            self.assertEqual(leaks(reader), [], reader)
        self.answer("second", self.question, MARKER)
        eventually(lambda: leaks(None) == leaks("admin"))

    def test_the_feed_delays_open_answers_and_loses_none(self):
        def values(changes):
            return sorted(one["row"]["value"] if one["table"] == "answers" else one["table"] for one in changes)

        self.answer("first", self.question, MARKER)
        self.answer("outsider", self.ask(respondents=[]), "b")
        for reader in "admin", "exporter":
            self.assertEqual(values(self.feed("0", reader)[0]), [MARKER, "b"])
        changes, cursor = self.feed("0")
        self.assertEqual(values(changes), ["b"])
        export = f"export --once --exec cat --cursor-file cursor --api {self.apis[0]}"
        self.assertNotIn(MARKER, self.tool(export))
        _, exporter_cursor = self.feed("0", "exporter")

        self.answer("second", self.question, "Perth")
        self.assertTrue(self.client("asker").outcome(self.question).settled)
        self.assertEqual(values(self.feed(exporter_cursor, "exporter")[0]), ["Perth"])
        # A reader that gets a token later must not miss what it was denied.
        for reader in None, "exporter":
            for limit in 1, 2, 3:
                self.assertEqual(values(self.feed(cursor, reader, limit=limit)[0]), ["Perth", MARKER])
        changes, end = self.feed("0", tables="answers,decisions", limit=100)
        self.assertEqual(values(changes), ["Perth", MARKER, "b", "decisions"])
        for count, change in enumerate(changes, 1):
            self.assertEqual(self.feed(change["cursor"], tables="answers,decisions")[0], changes[count:])

        self.assertIn(MARKER, self.tool(export))

        self.tool(f"erase agent {self.ids['first']} {self.admin}")
        [erased] = eventually(lambda: self.feed(end)[0])
        self.assertEqual(erased["row"]["agent"], self.ids["first"])
        self.assertNotIn(MARKER, str(erased))


class Signed(Case):
    def test_a_signing_agent_confirms_its_answer_and_reads_no_other(self):
        self.start("4")
        self.tool("swarm create shared --signed")

        def client(name):
            return self.enterContext(SwarmOracle(self.apis, signing_key=self.home / "swarm" / f"{name}.key"))

        admin, agents = client("shared.admin"), []
        for name in "asker", "first", "second", "third":
            file = self.home / "swarm" / f"{name}.key"
            file.touch(0o600)
            file.write_text(admin.agents.register(name).signing_key)
            agents.append(client(name))
        asker, first, second, _ = agents
        respondents = [agent.agents.me().id for agent in agents[1:]]
        question = asker.questions.ask("Which city is meant?", respondents=respondents).id
        first.answers.submit(question, value=MARKER)
        self.assertEqual([answer.hidden for answer in second.answers.list(question)], [True])
        self.assertFalse(second.questions.consensus(question).settled)
        self.assertEqual([answer.value for answer in asker.answers.list(question)], [MARKER])
        self.tool(f"agent answer {question} {MARKER} --signing-key swarm/third.key --api {','.join(self.apis)}")
        second.answers.submit(question, value=MARKER)
        self.assertEqual(asker.outcome(question).answer, MARKER)


if __name__ == "__main__":
    unittest.main()
