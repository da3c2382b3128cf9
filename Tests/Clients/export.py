"""The change feed, its sinks, retention and the path of a write, on real nodes and servers.

    python export.py EXECUTABLE [TEST...]
"""

import contextlib
import datetime
import decimal
import json
import re
import shutil
import sqlite3
import threading
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import httpx2
import tested_swarm
from local_cluster import HTTP, PROGRAM
from ports import free_port
from sinks import SINK_NAME, ExportCase, JetStream, Postgres
from swarmoracle import SwarmOracle

# The number of key columns of each table.
TABLES = dict(agents=1, questions=1, answers=2, debates=5, truths=2, outcomes=1, scores=1, accounts=1)
TABLES |= dict(decisions=1, weights=2, calibration=2)
TEXTS = ["it's \"quoted\"", "\\N", "a\n\\.\nb", "a\\tb\tc\\", "a\r\nb\rc\nd", "'); DROP TABLE answers; --", "$1 %s 😀"]
TEXTS += ["\\u0000"]


def plain(value):
    if isinstance(value, datetime.datetime):
        return value.astimezone(datetime.UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")
    return {uuid.UUID: str, decimal.Decimal: float}.get(type(value), lambda same: same)(value)


def upserted(changes):
    rows = [(change["table"], change["row"]) for change in changes if change["table"] in TABLES]
    return {(table, *list(row.values())[: TABLES[table]]): row for table, row in rows}


def stored(database):
    return upserted(
        {"table": table, "row": {name: plain(value) for name, value in row.items() if name != "height"}}
        for table in TABLES
        for row in database.query(f"TABLE {table}")
    )


class Export(ExportCase):
    def setUp(self):
        self.up("4", limits={"snapshotBlocks": 32, "cachedQuestions": 0}, historySeconds=1, absenceSeconds=1)
        self.member = self.register("member")

    def post(self, path, body, node=0, token=None, key=None):
        headers = {"Authorization": f"Bearer {token or self.token}"} | ({"Idempotency-Key": key} if key else {})
        return HTTP.post(self.url(f"/v1/questions{path}?consistency=final", node), json=body, headers=headers)

    def ask(self, node=0, **fields):
        body = {"text": "Which city is meant?", "minimumAnswers": 1} | fields
        return self.post("", body, node).raise_for_status().json()["id"]

    def settle(self, text="It is on the Seine.", node=0, question=None):
        question = question or self.ask(node)
        answer = {"value": "Paris", "reasoning": text, "stake": 1}
        self.post(f"/{question}/answers", answer, node, self.member["apiKey"]).raise_for_status()
        self.post(f"/{question}/resolve", {"value": "Paris"}, node).raise_for_status()
        return question

    def feed(self, nodes, after="0", limit=97):
        changes = []
        while True:
            page = self.send("GET", f"/v1/ledger/changes?version=2&after={after}&limit={limit}", node=nodes[0])
            changes, after, nodes = changes + page["changes"], page["next"], nodes[1:] + nodes[:1]
            if not page["more"]:
                return changes

    def data(self, node):
        return tested_swarm.data(self.home / f"swarm/node-{node + 1}")

    def replace_disk(self, node):
        def has_pruned(peer):
            return any(lane["base"] for lane in self.send("GET", "/v1/lanes", node=peer)["lanes"])

        self.until(lambda: self.ask() and all(map(has_pruned, range(4))))
        self.tool(f"cluster stop {node + 1}")
        shutil.rmtree(self.home / f"swarm/node-{node + 1}/data")
        self.tool(f"cluster start {node + 1}")
        self.until(lambda: self.ask(node) and self.send("GET", "/v1/ledger/changes?after=oldest", node=node)["floor"])

    @contextlib.contextmanager
    def load(self):
        done, questions = threading.Event(), []

        def write(node):
            while not done.wait(0.05):
                with contextlib.suppress(httpx2.HTTPError):
                    questions.append(self.settle(node=node))

        with ThreadPoolExecutor(4) as threads:
            writers = threads.map(write, range(4))
            try:
                yield questions
            finally:
                done.set()
            list(writers)

    def plant_secrets(self):
        self.send("POST", "/v1/memories?consistency=final", {"kind": "fact", "text": "a remembered canary"})
        self.post(f"/{self.ask(mode='bft')}/answers", {"value": "a hidden canary"}).raise_for_status()
        self.send("GET", "/v1/agents")
        with contextlib.closing(sqlite3.connect(f"file:{self.data(0)}/main/state.db?mode=ro", uri=True)) as rows:
            return ["canary", *(digest.hex() for (digest,) in rows.execute("SELECT token_digest FROM agent"))]

    def test_sinks_equal_the_ledger_after_kills_and_the_replacement_of_every_node(self):
        secrets, sinks = self.plant_secrets(), [Postgres(self), JetStream(self)]
        database, stream = sinks
        exporters = [self.exporter(sink.flags) for sink in sinks * 2]
        with self.load() as acknowledged:
            for node in range(4):
                for victims in exporters, sinks:
                    before = database.count("answers")
                    self.until(lambda before=before: database.count("answers") > before)
                    for victim in victims:
                        victim.crash()
                self.tool(f"cluster kill {node + 1}")
                self.tool(f"cluster start {node + 1}")
                self.replace_disk(node)
        for node in range(4):
            self.ask(node)
        for sink in sinks:
            self.tool(f"export {sink.flags} --once")
        ledger, changes = upserted(self.feed([3])), stream.changes()
        for copy in stored(database), upserted(changes):
            self.assertEqual([key for key in copy | ledger if copy.get(key) != ledger.get(key)], [])
        self.assertEqual(len({change["cursor"] for change in changes}), len(changes))
        for secret in secrets:
            self.assertFalse(secret in repr([ledger, changes]), secret)
        for question in acknowledged:
            self.assertEqual(ledger["answers", question, self.member["id"]]["reasoning"], "It is on the Seine.")
            self.assertEqual(ledger["outcomes", question]["phase"], "VERIFIED")
        self.assertEqual(database.query("SELECT sum(answers) FROM field_1min"), [{"sum": database.count("answers")}])
        self.tool("cluster stop 4")  # Flushes its buffered rows.
        with contextlib.closing(sqlite3.connect(self.data(3) / "finality/ledger/ledger.db")) as file:
            counts = dict(file.execute("SELECT table_number, count(*) FROM rows GROUP BY 1"))
        for table, number in dict(agents=1, questions=2, truths=4, outcomes=33).items():
            self.assertEqual(database.count(table), counts[number], table)

    def test_both_sinks_equal_the_ledger(self):
        question, database, stream = self.settle(), Postgres(self), JetStream(self)
        for sink in database, stream:
            self.tool(f"export {sink.flags} --once --api {self.apis[0]}")
        ledger = upserted(self.feed([0]))
        for copy in stored(database), upserted(stream.changes()):
            for key in ("questions", question), ("answers", question, self.member["id"]), ("outcomes", question):
                self.assertEqual(copy[key], ledger[key])

    def test_text_arrives_unchanged_and_the_dashboard_has_data(self):
        database, choices = Postgres(self), ['a "b"', "c\\d", "{e,f}"]
        chosen, questions = self.ask(choices=choices), {self.settle(text): text for text in TEXTS}
        # The API normalizes line ends before it stores a text.
        questions = {question: re.sub("\r\n?", "\n", text) for question, text in questions.items()}
        for flags in ["", "--after 0", "--no-text --schema bare"]:
            self.tool(f"export {database.flags} --once {flags}")
        self.assertEqual({str(row["question"]): row["reasoning"] for row in database.query("TABLE answers")}, questions)
        self.assertEqual(stored(database)["questions", chosen]["choices"], choices)
        self.assertEqual(database.count("bare.answers WHERE num_nulls(value, content, reasoning) = 3"), len(TEXTS))
        self.assertEqual(database.query("SELECT sum(answers) FROM activity_1min"), [{"sum": len(TEXTS)}])
        self.assertIn("empty sink", self.tool(f"export {database.flags} --once --no-text --after 0", 1))
        dashboard = Path(__file__).parents[2] / "configs/monitoring/grafana-history.json"
        for panel in json.loads(dashboard.read_text())["panels"]:
            query = panel["targets"][0]["rawSql"].replace("${schema:raw}", SINK_NAME)
            query = re.sub(r"\$__timeFilter\((\w+)\)", r"\1 >= $__timeFrom()", query)
            self.assertTrue(database.query(query.replace("$__timeFrom()", "'2020-01-01T00:00:00Z'")), panel["title"])
        partition = database.query("SELECT tableoid::regclass::text AS name FROM answers")[0]["name"]
        for removal in "ALTER TABLE answers DETACH PARTITION", "DROP TABLE":
            database.query(f"SELECT 1; {removal} {partition}")
            self.tool(f"export {database.flags} --once --after 0")
            self.assertEqual(database.query("SELECT sum(answers) FROM activity_1min"), [{"sum": len(TEXTS)}])

    def test_a_page_goes_on_after_an_answer_that_the_live_tables_have_displaced(self):
        question = self.ask()
        self.until(lambda: self.send("GET", f"/v1/questions/{question}", node=3))
        self.tool("cluster partition 1,2,3/4")
        self.send("POST", f"/v1/questions/{question}/answers?consistency=local", {"value": "Rome"}, 3)
        self.post(f"/{question}/answers", {"value": "Paris", "reasoning": "executed first"}).raise_for_status()
        self.tool("cluster heal")
        for _ in range(40):
            self.until(lambda: self.ask(3))
        answers = [change["row"] for change in self.feed([0], limit=999) if change["table"] == "answers"]
        self.assertEqual([answer["reasoning"] for answer in answers], ["executed first"])

    def test_any_node_continues_a_cursor_and_a_program_gets_a_failed_page_again(self):
        for node in range(4):
            self.settle(node=node)
        self.until(lambda: self.feed([0]) == self.feed([1]) == self.feed([2]) == self.feed([3]))
        self.assertEqual(self.feed([0, 1, 2, 3], limit=1), self.feed([0]))
        (self.home / "sink").write_text("#!/bin/sh\nmkdir failed && exit 1\ncat >>rows\n")
        (self.home / "sink").chmod(0o755)
        for _ in range(2):
            self.tool("export --exec ./sink --cursor-file cursor --once")
        self.assertEqual(list(map(json.loads, (self.home / "rows").read_text().splitlines())), self.feed([0]))
        ledger = SwarmOracle(self.apis).ledger
        with ThreadPoolExecutor() as threads:
            waiting = threads.submit(ledger.changes, after=ledger.changes().next, wait_seconds=30, tables="questions")
            self.assertEqual(self.ask(), waiting.result().changes[0].row["id"])
        self.assertEqual(HTTP.get(self.url("/v1/ledger/changes?after=1.1.0.0")).status_code, 409)

    def test_a_program_inherits_no_connection(self):
        (self.home / "sink").write_text("#!/bin/sh\ncat >rows\nls -l /proc/self/fd/ >open\ncat /proc/net/tcp >tcp\n")
        (self.home / "sink").chmod(0o755)
        self.tool("export --exec ./sink --cursor-file cursor --once")
        connections = {line.split()[9] for line in (self.home / "tcp").read_text().splitlines()[1:]}
        self.assertFalse(connections & set(re.findall(r"socket:\[(\d+)", (self.home / "open").read_text())))

    def test_a_backfill_skips_no_prefetched_page_when_its_sink_and_its_node_fail(self):
        asker = SwarmOracle(self.apis[0], token=self.token)
        questions = [asker.questions.ask("Which city is meant?").id for _ in range(200)]
        items = [{"question": question, "value": "Paris"} for question in questions]
        for number in range(45):
            agent = self.register(f"agent-{number}")
            with SwarmOracle(self.apis[0], token=agent["apiKey"]) as client:
                self.assertFalse(client.answers.submit_many(agent["id"], items, consistency="final").refused)
        for node in range(4):
            self.ask(node)
        expected = [change for change in self.feed([0], limit=4000) if change["table"] == "answers"]
        self.assertEqual(len(expected), 9000)
        pid = json.loads((self.home / "swarm/cluster.json").read_text())["nodes"][0]["pid"]
        # Every page fails once, and the node dies while the first is written.
        (self.home / "sink").write_text(
            f"#!/bin/sh\nmkdir failed && exit 1\nrmdir failed\ntest -e rows || kill -9 {pid}\ncat >>rows\n"
        )
        (self.home / "sink").chmod(0o755)
        self.tool("export --exec ./sink --cursor-file cursor --tables answers --once")
        self.assertEqual(list(map(json.loads, (self.home / "rows").read_text().splitlines())), expected)

    def test_expiry_keeps_records_and_proofs_across_restarts_snapshots_and_backups(self):
        body = {"text": "Which city is meant?", "minimumAnswers": 1}
        question = self.settle(question=self.post("", body, key="once").json()["id"])
        unsettled, rewarded = self.ask(), self.ask(reward=5, closeAfterAnswers=1)
        self.post(f"/{rewarded}/answers", {"value": "Paris"}, 0, self.member["apiKey"]).raise_for_status()
        (self.home / "proof.json").write_text(json.dumps(self.send("GET", f"/v1/proofs/row/question/{question}")))

        def record(node):
            views = [self.send("GET", f"/v1/agents/{self.member['id']}{level}", node=node) for level in levels]
            rows = self.feed([node], "oldest&tables=scores,accounts")
            return views[0]["score"], views[1]["account"], upserted(rows)

        def check(node):
            self.until(lambda: self.retention(node)["expiredQuestions"] == 1)
            self.assertEqual(record(node), before)
            paths = [*levels, "/answers", "/consensus", "/explanation", "/rounds"]
            responses = [HTTP.get(self.url(f"/v1/questions/{question}{path}", node)) for path in paths]
            responses += [self.post(f"/{question}/{verb}", {"value": "Rome"}, node) for verb in ["answers", "resolve"]]
            for response in [*responses, self.post("", body, node, key="once")]:
                self.assertEqual(response.json().get("type"), "/problems/question-expired", response.url)
            for kept in unsettled, rewarded:
                self.send("GET", f"/v1/questions/{kept}", node=node)

        levels = ["", "?consistency=final"]
        before = record(0)
        export = "export --exec cat --cursor-file cursor --once --after oldest"
        self.assertIn("without --name", self.tool(export))
        self.retain(1)
        check(0)
        self.tool("cluster kill 2")
        self.tool("cluster start 2")
        check(1)
        self.replace_disk(2)
        check(2)
        self.tool("cluster stop 4")
        (self.data(3) / "main/state.db").write_bytes(b"damaged" * 1000)
        self.tool("cluster start 4")
        check(3)
        self.tool(f"verify-proof proof.json --genesis {tested_swarm.genesis(self.node)}")
        self.tool("backup create swarm/node-1 --to backups")
        self.tool("verify swarm")
        self.tool("cluster down")
        (self.home / "swarm").rename(self.home / "old")
        tested_swarm.restore(PROGRAM, self.home / "swarm", self.home / "backups", self.home / "old/node-1")
        self.apis = [json.loads((self.home / "swarm/cluster.json").read_text())["nodes"][0]["api"]]
        check(0)
        self.assertRegex(self.tool(f"settings {self.admin}"), r"retentionSeconds +0")
        self.assertEqual(HTTP.get(self.url("/v1/ledger/changes")).status_code, 410)
        self.assertIn("was restored", self.tool(export))
        self.settle()
        self.retain(1)
        self.until(lambda: self.retention()["expiredQuestions"] == 2)

    def test_added_tables_need_a_backfill_which_fences_the_earlier_exporter(self):
        database = Postgres(self)
        self.settle()
        earlier = self.exporter(f"{database.flags} --tables truths")
        self.until(lambda: database.count("truths"))
        cursor = database.query("SELECT cursor FROM export_cursor")[0]["cursor"]
        self.assertIn("--after oldest", self.tool(f"export {database.flags} --once --after {cursor}", 1))
        self.tool(f"export {database.flags} --once --after 0")
        self.settle()
        self.until(lambda: earlier.process.poll() == 1)
        self.tool(f"export {database.flags} --once")
        self.assertEqual(database.count("answers"), 2)

    def test_a_lagging_exporter_raises_a_condition_and_never_skips(self):
        database, port = Postgres(self), free_port()
        exporter = self.exporter(f"{database.flags} --name history --metrics 127.0.0.1:{port}")
        self.until(lambda: self.retention()["exporters"])
        self.settle()
        self.until(lambda: database.count("truths"))
        database.kill()
        self.retain(8)
        self.post(f"/{self.ask()}/resolve", {"value": "Paris"}).raise_for_status()
        self.post(f"/{self.ask()}/close", {}).raise_for_status()
        overdue = plain(datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=11))
        self.until(lambda: re.search(r"lag_blocks [1-9]", HTTP.get(f"http://127.0.0.1:{port}/metrics").text))
        self.until(lambda: "exporter-behind" in HTTP.get(self.url("/ready")).text)
        self.until(lambda: self.retention()["exporters"][0]["reportedAt"] > overdue)
        self.assertLess(self.retention()["expiredQuestions"], 2)
        exporter.kill()
        self.until(lambda: all(self.retention(node)["expiredQuestions"] == 3 for node in range(4)))
        database.start()
        self.assertIn("retention has removed", self.tool(f"export {database.flags} --once", 1))
        self.tool(f"export {database.flags} --once --after oldest")
        self.assertEqual(database.count("truths"), 1)
        self.tool("export --unregister history")
        self.until(lambda: "exporter-behind" not in HTTP.get(self.url("/ready")).text)

    def test_a_late_retry_does_not_register_an_exporter_again(self):
        token = (self.home / "swarm" / tested_swarm.ADMIN_TOKEN).read_text().strip()
        headers = {"Authorization": f"Bearer {token}", "Idempotency-Key": "once"}
        url = self.url("/v1/ledger/exporters/history")
        self.assertFalse(HTTP.put(url, json={}, headers=headers).raise_for_status().json()["replayed"])
        self.assertEqual([exporter["name"] for exporter in self.retention()["exporters"]], ["history"])
        HTTP.delete(url, headers=headers).raise_for_status()
        self.assertTrue(HTTP.put(url, json={}, headers=headers).raise_for_status().json()["replayed"])
        self.assertEqual(self.retention()["exporters"], [])

    def test_a_write_has_a_path_timings_and_a_trace(self):
        response = self.post("", {"text": "Which way did it go?"})
        self.assertEqual(re.findall(r"(\w+);dur=", response.headers["Server-Timing"]), "queue sync final total".split())
        path = f"/v1/operations/{response.json()['operations'][0]}/path"
        self.until(lambda: len(self.send("GET", path, node=2)["hops"]) == 4)
        origin, *others = self.send("GET", path, node=1)["hops"]
        self.assertEqual((origin["from"], others[0]["from"]), (None, origin["node"]))
        trace = uuid.uuid4().hex
        HTTP.post(self.url("/v1/questions"), headers={"traceparent": f"00-{trace}-00f067aa0ba902b7-01"})
        self.until(lambda: trace in (self.node / "node.log").read_text())


if __name__ == "__main__":
    unittest.main()
