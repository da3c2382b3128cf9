"""Retention with a sink: what SQL still knows, whom expiry waits for, and what it frees."""

import json
import os
import pty
import subprocess
import time
import unittest
from pathlib import Path

import tested_swarm
from local_cluster import HTTP, PROGRAM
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
        self.until(lambda: self.send("PUT", f"{path}/truth", {"value": "maybe", "aliases": ["no"]}))
        self.tool(f"export {database.flags} --once --name history")
        self.assertEqual([exporter["name"] for exporter in self.retention()["exporters"]], ["history"])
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
            "SELECT 1; DROP TABLE decisions, weights, consultations, calibration, erasures, verdicts CASCADE;"
            "ALTER TABLE export_cursor DROP height_offset;"
            f"ALTER TABLE questions DROP unit; DROP TABLE lost_rows; ALTER TABLE export_cursor DROP mixed_below;"
            f"UPDATE export_cursor SET version = 1, selection = '{INITIAL_SELECTION}'"
        )
        self.decide("111", "1", type="integer", unit="km")
        self.tool(f"export {database.flags} --once --no-text", 1)
        self.assertEqual(database.count("export_cursor WHERE version = 1"), 1)
        self.assertIn("adding", self.tool(f"export {database.flags} --once"))
        self.assertNotIn("adding", self.tool(f"export {database.flags} --once"))
        counts = [database.count(table) for table in ("decisions", "questions WHERE unit = 'km'", "answers")]
        self.assertEqual(counts, [2, 2, 6])

    def test_a_schema_of_version_3_gets_the_respondents(self):
        database, ids = Postgres(self), sorted(member["id"] for member in self.members)
        self.decide("abb", "a")
        self.tool(f"export {database.flags} --once")
        database.query("SELECT 1; ALTER TABLE questions DROP respondents; UPDATE export_cursor SET version = 3")
        self.decide("abb", "a", respondents=ids)
        self.tool(f"export {database.flags} --once")
        rows = database.query("SELECT respondents, delegates FROM questions ORDER BY created_at")
        self.assertEqual(rows, [{"respondents": None, "delegates": []}, {"respondents": ids, "delegates": []}])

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

    def restore(self, old):
        self.tool("cluster down")
        (self.home / "swarm").rename(self.home / old)
        tested_swarm.restore(PROGRAM, self.home / "swarm", self.home / "backups", self.home / "first/node-1")
        self.apis = [json.loads((self.home / "swarm/cluster.json").read_text())["nodes"][0]["api"]]

    def test_an_export_continues_across_restores(self):
        database, stream = Postgres(self), JetStream(self)
        self.tool("export --exec cat --cursor-file overtaken --once")
        self.decide("abb", "b")
        for sink in database, stream:
            self.tool(f"export {sink.flags} --once")
        self.retain(1)
        self.until(lambda: self.retention()["expiredQuestions"])
        self.retain(0)
        self.decide("abb", "b")
        self.tool("backup create swarm/node-1 --to backups")
        self.restore("first")
        self.decide("abb", "b")
        for sink in database, stream:
            self.assertIn("was restored", self.tool(f"export {sink.flags} --once"))
            self.assertNotIn("was restored", self.tool(f"export {sink.flags} --once"))
        self.assertEqual(database.count("scores WHERE resolved_answers = 3"), 3)
        self.assertEqual(database.query("SELECT sum(answers) FROM activity_1min"), [{"sum": 9}])
        self.assertEqual(sum(change["table"] == "answers" for change in stream.changes()), 9)
        self.assertIn("has removed", self.tool("export --exec cat --cursor-file overtaken --once", 1))
        self.restore("second")
        self.decide("abb", "b")
        self.assertIn("--restored", self.tool(f"export {database.flags} --once", 1))
        self.tool(f"export {database.flags} --once --restored")
        self.assertEqual(database.count("answers"), 12)

    def test_the_sink_keeps_what_a_restore_lost_apart(self):
        database, stream = Postgres(self), JetStream(self)
        fields = {"text": "Which is it?", "closeAfterAnswers": 3}
        reopened = self.send("POST", "/v1/questions?consistency=final", fields)["id"]
        self.decide("aaa", "a")
        self.tool("backup create swarm/node-1 --to backups")
        self.submit("POST", f"/v1/questions/{reopened}/answers", "bbb")
        lost, _ = self.decide("ccc", "c")
        for sink in database, stream:
            self.tool(f"export {sink.flags} --once")
        self.restore("first")
        self.submit("POST", f"/v1/questions/{reopened}/answers", "ddd")

        output = self.tool(f"export {database.flags} --once")
        self.assertRegex(output, f"{database.count('lost_rows')} rows that restores have lost .* 6 of answers")
        values = [row["value"] for row in database.query("SELECT value FROM answers ORDER BY 1")]
        self.assertEqual(values, list("aaaddd"))
        self.assertEqual(database.query("SELECT sum(answers) FROM activity_1min"), [{"sum": 6}])
        self.assertEqual([database.count(table) for table in ("questions", "truths")], [2, 1])
        outcomes = "lost_rows, jsonb_populate_record(NULL::outcomes, data) WHERE table_name = 'outcomes'"
        self.assertEqual(database.count(f"{outcomes} AND question = '{lost}' AND phase = 'VERIFIED'"), 1)
        count = sum(change["height"] > self.retention()["restoredFrom"]["height"] for change in stream.changes())
        self.assertIn(f"keeps {count} messages", self.tool(f"export {stream.flags} --once"))

        self.send("POST", f"/v1/questions/{reopened}/resolve?consistency=final", {"value": "d"})
        self.tool(f"erase question {reopened} {self.admin}")
        self.tool(f"erase agent {self.members[0]['id']} {self.admin}")
        self.tool(f"export {database.flags} --once")
        texts = database.query("SELECT data->>'value' AS value FROM lost_rows WHERE table_name = 'answers' ORDER BY 1")
        self.assertEqual([row["value"] for row in texts], ["", "c", "c"])

    def test_a_repeated_answer_has_one_row_after_restores_of_unknown_height(self):
        database = Postgres(self)
        question = self.send("POST", "/v1/questions?consistency=final", {"text": "Which is it?"})["id"]
        self.tool("backup create swarm/node-1 --to backups")
        for directory, values in ("first", "aaa"), ("second", "bbb"):
            self.submit("POST", f"/v1/questions/{question}/answers", values)
            self.tool(f"export {database.flags} --once")
            self.restore(directory)
        self.submit("POST", f"/v1/questions/{question}/answers", "ccc")
        self.assertIn("6 of answers", self.tool(f"export {database.flags} --once --restored"))
        self.assertEqual([database.count(table) for table in ("answers", "answers WHERE value = 'c'")], [3, 3])
        self.assertEqual(database.query("SELECT sum(answers) FROM activity_1min"), [{"sum": 3}])

    def test_a_restore_returns_nothing_erased_to_the_database(self):
        database = Postgres(self)
        self.decide("abb", "b")
        self.tool("backup create swarm/node-1 --to backups")
        self.tool(f"export {database.flags} --once")
        for kind, subject in database.query("SELECT question, agent FROM answers")[0].items():
            self.tool(f"erase {kind} {subject} {self.admin}")
        self.tool(f"export {database.flags} --once")
        self.restore("first")
        self.tool(f"export {database.flags} --once")
        tables = "questions", "answers", "agents WHERE name = '(erased)'"
        self.assertEqual([database.count(table) for table in tables], [0, 0, 1])
        self.assertEqual(database.query("SELECT sum(answers) FROM activity_1min"), [{"sum": 3}])

    def test_rows_that_a_restore_lost_can_be_erased(self):
        database = Postgres(self)
        self.tool("backup create swarm/node-1 --to backups")
        lost = self.register("a lost agent")["id"]
        question, _ = self.decide("abb", "b", text="Is this a lost question?")
        self.tool(f"export {database.flags} --once")
        self.tool(f"erase agent {question} {self.admin}", 1)
        self.restore("first")
        self.tool(f"export {database.flags} --once")
        for text in "a lost agent", "lost question", "canary":
            self.assertIn(text, str(database.query("TABLE lost_rows")))
        for kind, subject in ("question", question), ("agent", lost):
            self.assertIn("does not have that ID", self.tool(f"erase {kind} {subject} {self.admin}"))
        self.tool(f"export {database.flags} --once")
        self.assertNotRegex(str(database.query("TABLE lost_rows")), "a lost agent|lost question|canary")

    def test_a_wrong_clock_at_a_start_expires_nothing_once_it_is_corrected(self):
        question, _ = self.decide("abb", "b")
        self.retain(3600)
        self.tool("cluster down")
        # libfaketime deadlocks with jemalloc, so the allocator of libc comes first.
        library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
        clock = {"LD_PRELOAD": f"{library}:libc.so.6", "FAKETIME": "+400d", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
        command = ["env", PROGRAM, "node", "start", "--dir", self.node]
        with (self.home / "log").open("w") as log:
            node = subprocess.Popen(command, env=os.environ | clock | {"FAKETIME_FORCE_MONOTONIC_FIX": "0"}, stderr=log)
        self.addCleanup(node.kill)
        self.until(lambda: "expiry is paused" in (self.home / "log").read_text())
        self.until(lambda: self.decide("abb", "b"))
        node.terminate()
        node.wait()
        self.tool("cluster up --detach")
        self.retain(48)
        # Nothing signals that expiry was withheld. The pause after a start takes three seconds.
        time.sleep(5)
        self.assertEqual(self.send("GET", f"/v1/questions/{question}")["phase"], "VERIFIED")

    def test_an_exporter_needs_only_its_role_and_leaves_an_idle_cluster_idle(self):
        self.tool(f"agent register --name history --exporter --save exporter.token {self.admin} --consistency final")
        refusal = HTTP.post(self.url("/v1/agents/register"), json={"name": "history", "exporter": True})
        self.assertEqual(refusal.status_code, 403)
        flags = "--exec cat --cursor-file cursor --token-file"
        self.assertIn("exporter agent", self.tool(f"export --once --name other {flags} exporter.token", 1))
        self.assertIn("exporter agent", self.tool(f"export --once --name writer {flags} agent.token", 1))
        self.tool(f"agent register --name reader --read-only --save reader.token {self.admin}")
        self.assertIn("exporter agent", self.tool(f"export --once --name reader {flags} reader.token", 1))
        self.assertIn("can only read", self.tool("kv put key value --token-file exporter.token", 1))
        self.tool(f"settings reads token {self.admin}")
        self.tool(f"settings retentionScope all --yes {self.admin}")
        self.exporter(f"--name history {flags} exporter.token")
        self.retain(1)
        self.until(lambda: [exporter["caughtUp"] for exporter in self.retention()["exporters"]] == [True])
        first_seen = {}

        def is_idle():
            height = self.send("GET", "/v1/ledger/head")["finalized"]["height"]
            return time.monotonic() > first_seen.setdefault(height, time.monotonic()) + 4

        self.until(is_idle)
        self.assertNotIn("exporter-behind", HTTP.get(self.url("/ready")).text)

    def test_the_setting_takes_durations_and_says_what_will_go(self):
        self.decide("abb", "a")
        command = f"settings {self.admin} retentionSeconds"
        self.assertRegex(self.tool(f"{command} 30d"), "2592000")
        self.until(lambda: "removed: 1" in self.tool(f"{command} 1s --dry-run"))
        self.assertIn("duration", self.tool(f"{command} 12m", 64))
        self.assertRegex(self.tool(f"{command} 3", 1), "removes 1 settled question .* no exporter .* --yes")

        def answer(reply):
            keyboard, terminal = pty.openpty()
            with open(keyboard, "wb", 0) as keys, open(terminal, "wb") as screen:
                keys.write(reply)
                words = PROGRAM, *command.split(), "90"
                done = subprocess.run(words, cwd=self.home, stdin=screen, stdout=screen, stderr=subprocess.PIPE)
            self.assertRegex(done.stderr, rb"removes 1 settled question .*\[y/N\]")
            return done.returncode

        self.assertEqual(answer(b"\n"), 1)
        self.assertIn("2592000", self.tool(f"settings {self.admin}"))
        self.assertEqual(answer(b"y\n"), 0)
        self.assertRegex(self.tool(f"settings {self.admin}"), "retentionSeconds +90")


if __name__ == "__main__":
    unittest.main()
