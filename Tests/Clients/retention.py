"""Retention with a sink: what SQL still knows, whom expiry waits for, and what it frees."""

import time
import unittest

from local_cluster import HTTP
from sinks import ExportCase, JetStream, Postgres

INITIAL_SELECTION = "tables=agents,questions,answers,debates,truths,outcomes,scores,accounts,blocks"


class Retention(ExportCase):
    def setUp(self):
        self.up("1")
        self.members = [self.register(f"member-{number}") for number in range(3)]

    def submit(self, method, path, values, **fields):
        for member, value in zip(self.members, values, strict=True):
            headers, body = {"Authorization": f"Bearer {member['apiKey']}"}, {"value": value} | fields
            HTTP.request(method, self.url(f"{path}?consistency=final"), json=body, headers=headers).raise_for_status()

    def decide(self, values, truth, **fields):
        """Returns the question's ID, and its consensus."""
        question = self.send("POST", "/v1/questions", {"text": "Which is it?", "closeAfterAnswers": 3} | fields)["id"]
        self.submit("POST", f"/v1/questions/{question}/answers", values, reasoning="a canary " * 200)
        self.send("POST", f"/v1/questions/{question}/resolve?consistency=final", {"value": truth})
        return question, self.send("GET", f"/v1/questions/{question}/consensus")

    def test_sql_has_decisions_and_accuracy_after_expiry(self):
        database, ids = Postgres(self), [member["id"] for member in self.members]
        wrong, _ = self.decide(["blue", "blue", "red"], "red")
        number, consensus = self.decide(["10", "10", "10"], "10", type="decimal", unit="km")
        self.send("PUT", "/v1/panels/jury", {"members": ids})
        request = {"panel": "jury", "text": "A private prompt?", "type": "short", "waitMilliseconds": 0}
        path = f"/v1/consultations/{self.send('POST', '/v1/consultations', request)['id']}"
        self.submit("PUT", f"{path}/steps/0", ["no", "yes", "yes"], content="A private draft")
        self.until(lambda: self.send("PUT", f"{path}/truth", {"value": "no"}))
        self.tool(f"export {database.flags} --once --name history")
        self.assertNotRegex(self.tool("export --exec cat --cursor-file bare --once --no-text"), r'"estimate":\d|"km"')
        self.assertNotIn("private", self.tool("export --exec cat --cursor-file cursor --once"))
        self.retain(1)
        self.until(lambda: self.retention()["expiredQuestions"] == 2)

        def rows(query):
            return {tuple(row.values()) for row in database.query(query)}

        leaders = "SELECT question::text, value FROM decisions JOIN answers USING (question)"
        self.assertEqual(rows(f"{leaders} WHERE answer_key = leader_key"), {(wrong, "blue"), (number, "10")})
        accuracy = "SELECT avg((decided_key = answer_key)::int) FROM outcomes JOIN truths USING (question)"
        self.assertEqual(rows(accuracy), {(0.5,)})
        self.assertEqual(rows("SELECT sum(correct) AS hits, sum(questions) FROM calibration"), {(1, 2)})
        estimates = rows(f"SELECT estimate, unit FROM decisions JOIN questions ON id = question WHERE id = '{number}'")
        self.assertEqual(estimates, {(consensus["numeric"]["estimate"], "km")})
        votes = rows(f"SELECT agent::text, group_index FROM votes WHERE question = '{wrong}' AND weight > 0")
        self.assertEqual(votes, set(zip(ids, [0, 0, 1], strict=True)))
        results = rows("SELECT agent::text, correct FROM panel_results")
        self.assertEqual(results, set(zip(ids, [True, False, False], strict=True)))
        self.tool("cluster down")
        self.assertFalse(b"canary" in (self.node / "data/main/state.db").read_bytes())

    def test_a_schema_of_version_1_is_migrated_and_backfilled(self):
        database = Postgres(self)
        self.decide("112", "2", type="integer", unit="km")
        self.tool(f"export {database.flags} --once")
        database.query(
            "SELECT 1; DROP TABLE decisions, weights, consultations, calibration CASCADE;"
            f"ALTER TABLE questions DROP unit; UPDATE export_cursor SET version = 1, selection = '{INITIAL_SELECTION}'"
        )
        self.decide("111", "1", type="integer", unit="km")
        self.tool(f"export {database.flags} --once --no-text", 1)
        self.assertEqual(database.count("export_cursor WHERE version = 1"), 1)
        self.assertIn("adding", self.tool(f"export {database.flags} --once"))
        self.assertNotIn("adding", self.tool(f"export {database.flags} --once"))
        counts = [database.count(table) for table in ("decisions", "questions WHERE unit = 'km'", "answers")]
        self.assertEqual(counts, [2, 2, 6])

    def test_a_migration_holds_the_rows_behind_its_cursor(self):
        self.decide("abb", "a")
        flags = "--cursor-file cursor --name history --exec"
        self.tool(f"export --once {flags} cat")
        self.until(lambda: any(exporter["height"] for exporter in self.retention()["exporters"]))
        cursor = self.home / "cursor"
        cursor.write_text(f"{cursor.read_text().split()[0]} {INITIAL_SELECTION}")
        failing = self.exporter(f"{flags} false")
        self.until(lambda: self.retention()["exporters"][0]["height"] == 0)
        self.retain(1)
        failing.kill()
        self.assertIn('"decisions"', self.tool(f"export --once {flags} cat"))
        self.until(lambda: self.retention()["expiredQuestions"])

    def test_a_silent_exporter_holds_its_rows_until_it_is_unregistered(self):
        self.decide("abb", "a")
        self.tool(f"export {JetStream(self).flags} --once --name history")
        self.decide("abb", "a")
        self.retain(1)
        start = time.monotonic()
        self.until(lambda: self.retention()["expiredQuestions"] and time.monotonic() > start + 4)
        self.assertEqual(self.retention()["expiredQuestions"], 1)
        self.assertIn("exporter-behind", HTTP.get(self.url("/ready")).text)
        self.tool("export --unregister history")
        self.until(lambda: self.retention()["expiredQuestions"] == 2)

    def test_the_setting_takes_durations_and_says_what_will_go(self):
        self.decide("abb", "a")
        command = f"settings {self.admin} retentionSeconds"
        self.assertRegex(self.tool(f"{command} 30d"), r"(?s)2592000.*removed: 0; no exporter")
        self.until(lambda: "removed: 1" in self.tool(f"{command} 1s --dry-run"))
        self.assertIn("duration", self.tool(f"{command} 12m", 64))
        self.assertIn("2592000", self.tool(f"settings {self.admin}"))


if __name__ == "__main__":
    unittest.main()
