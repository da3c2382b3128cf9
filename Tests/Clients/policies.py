"""Endpoint policies on real nodes: readers, peered sessions, entry nodes, quotas and origins.

    python policies.py EXECUTABLE [TEST...]

Node 3 is read-only, and node 4 restricts registration and reads.
"""

import json
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from local_cluster import HTTP, PROGRAM, eventually, node_settings, run_cluster
from websockets.exceptions import InvalidStatus
from websockets.sync.client import connect

WORK = tempfile.TemporaryDirectory()
CLUSTER = Path(WORK.name) / "swarm"
APIS = {}
READ_ONLY, CLOSED = 3, 4
QUESTION = {"text": "Who may ask this?"}
CHAT = {"model": "panel", "messages": [{"role": "user", "content": "Who may ask this?"}]}
QUERY = "{ questions { nodes { id } } }"
MUTATION = 'mutation { postQuestion(body: {text: "Who may ask this?"}) { __typename } }'


def run(line):
    done = subprocess.run([PROGRAM, *line.split()], cwd=WORK.name, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, f"{line}: {done.stdout}{done.stderr}"


def setUpModule():
    unittest.addModuleCleanup(WORK.cleanup)
    unittest.addModuleCleanup(run, "cluster down")
    run_cluster(CLUSTER, "up", "4", "--detach")
    run("cluster down")
    with node_settings(CLUSTER / f"node-{READ_ONLY}") as settings:
        settings["readOnly"] = True
    with node_settings(CLUSTER / f"node-{CLOSED}") as settings:
        settings["access"] = {"registration": "operator", "reads": "token"}
    APIS.update(enumerate((node["api"] for node in run_cluster(CLUSTER, "up", "--detach")), 1))


class ClosedRegistration(unittest.TestCase):
    def test_the_operator_registers_new_models_but_no_stored_token(self):
        models = f"agent run --once --api {APIS[CLOSED]} --openai-url http://127.0.0.1:1 --model ada --model bob"
        run(f"{models} --category creative --token-file swarm/operator.token")
        run(f"{models} --category creative")
        run(f"agent register --name asker --save asker.token --api {APIS[CLOSED]} --token-file swarm/operator.token")
        run(f"agent ask Why? --respondents ada,bob --api {APIS[CLOSED]} --token-file asker.token")
        Path(WORK.name, "agents/ada.token").write_text("so_" + "1" * 64)
        with self.assertRaisesRegex(AssertionError, "delete the token file of ada"):
            run(f"{models} --category creative --token-file swarm/operator.token")


class Caller:
    """A token, or none, in a swarm at a node."""

    def __init__(self, swarm, token=None, node=1):
        self.swarm, self.token, self.node = swarm, token, node
        self.url = f"{APIS[node]}/v1/swarms/{swarm}"
        self.headers = {"Authorization": f"Bearer {token}"} if token else {}

    def at(self, node):
        return Caller(self.swarm, self.token, node)

    def send(self, method, path, body=None):
        return HTTP.request(method, self.url + path, json=body, headers=self.headers)

    def status(self, *request):
        return self.send(*request).status_code

    def must(self, *request):
        response = self.send(*request)
        assert response.is_success, f"{request[:2]}: {response.text}"
        return response.json()

    def agent(self, **fields):
        reply = self.must("POST", "/agents/register?consistency=final&timeout=30000", {"name": "tester", **fields})
        agent = Caller(self.swarm, reply["apiKey"], self.node)
        agent.id = reply["id"]
        return agent

    def session(self, **fields):
        return Caller(fields.get("audience", self.swarm), self.must("POST", "/sessions", fields)["token"])

    def rotate(self):
        return Caller(self.swarm, self.must("POST", "/agents/me/key?consistency=final", {})["apiKey"], self.node)

    def graphql(self, query):
        return self.send("POST", "/graphql", {"query": query})

    def tool(self, name, **arguments):
        call = {"name": name, "arguments": arguments}
        return self.send("POST", "/mcp", {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": call})

    def socket_status(self, operation, body=None, origin=None):
        """Returns the status of a call over WebSocket, or that of the rejected handshake."""
        url = self.url.replace("http", "ws", 1) + "/ws"
        try:
            with connect(url, additional_headers=self.headers, origin=origin, proxy=None) as socket:
                call = {"type": "call", "id": 1, "operation": operation}
                socket.send(json.dumps(call | ({"body": body} if body else {})))
                return json.loads(socket.recv(30))["status"]
        except InvalidStatus as rejection:
            return rejection.response.status_code


def operator():
    return Caller("main", (CLUSTER / "operator.token").read_text().strip())


def create(name, options="--hosts 1"):
    """Creates a swarm, and returns its admin."""
    run(f"swarm create {name} --memory 32M {options}")
    return Caller(name, (CLUSTER / f"{name}.admin.token").read_text().strip())


class Readers(unittest.TestCase):
    def assert_only_reads(self, agent):
        for path in "/agents", "/agents/me", "/ledger/changes":
            agent.must("GET", path)
        for caller in agent, agent.session():
            self.assertEqual(caller.must("GET", "/kv/k")["value"], "kept")
            self.assertEqual(caller.status("DELETE", "/kv/k"), 403)
            self.assertEqual(caller.status("PUT", "/collections/c", {"policy": "lww"}), 403)
            self.assertEqual(caller.status("POST", "/chat/completions", CHAT), 403)
            self.assertEqual(caller.socket_status("remember", QUESTION), 403)
            self.assertIn("can only read", caller.graphql(MUTATION).text)
            self.assertIn("can only read", caller.tool("remember", text="A note.").text)

    def test_read_only_survives_rotation_restore_and_restart(self):
        main, team = operator(), create("team")
        for admin in main, team:
            admin.must("PUT", "/kv/k", {"value": "kept"})
        kinds = {"readOnly": True}, {"capabilities": []}
        readers = [admin.agent(**rights) for admin in (main, team) for rights in kinds]
        for reader in readers:
            self.assert_only_reads(reader)
        readers = [reader.rotate() for reader in readers]
        run("backup create swarm/node-1 --swarm team --to backups")
        run("swarm terminate team --force")
        run("swarm restore team --dir swarm/node-1 --from backups")
        run("cluster stop 1")
        run("cluster start 1")
        for reader in readers:
            eventually(lambda reader=reader: reader.status("GET", "/kv/k") == 200)
            self.assert_only_reads(reader)
            reader.must("DELETE", "/sessions")


class Peerings(unittest.TestCase):
    """Two swarms without a common host."""

    @classmethod
    def setUpClass(cls):
        cls.source, cls.target = create("source", "--hosts 2"), create("target", "--hosts 1 --environment testing")
        run("swarm peer source target --send read,handoff")
        run("swarm peer target source --accept read,handoff")
        cls.question = cls.target.agent().must("POST", "/questions", QUESTION)["id"]

    def assert_ends(self, guest, action, status):
        """Checks that the action ends the guest's stream and requests, and returns the action's result."""
        with HTTP.stream("GET", f"{guest.url}/questions/{self.question}/stream", headers=guest.headers) as stream:
            self.assertEqual(stream.status_code, 200)
            result, deadline = action(), time.monotonic() + 30
            for _ in stream.iter_lines():
                self.assertLess(time.monotonic(), deadline)
        self.assertEqual(guest.status("GET", "/questions"), status)
        return result

    def test_revocations_end_only_earlier_sessions(self):
        agent = self.source.agent()
        self.assert_ends(agent.session(audience="target"), lambda: agent.must("DELETE", "/sessions"), 401)
        rotated = self.assert_ends(agent.session(audience="target"), agent.rotate, 401)
        # The target has not seen this key yet.
        rotated.rotate().session(audience="target").must("GET", "/questions")

    def test_a_session_pauses_while_its_swarm_is_down(self):
        guest = self.source.agent().session(audience="target")
        try:
            self.assert_ends(guest, lambda: run("cluster stop 2"), 503)
        finally:
            run("cluster start 2")
        eventually(lambda: guest.status("GET", "/questions") == 200)

    def test_a_reader_cannot_take_a_handoff(self):
        sender, worker, reader = self.source.agent(), self.target.agent(), self.target.agent(readOnly=True)
        question = sender.must("POST", "/questions", QUESTION)["id"]
        sender.must("POST", "/outbox", {"to": "target", "kind": "handoff", "body": {"question": question}})
        self.assertEqual(reader.status("POST", "/inbox/claim", {}), 403)
        [message] = worker.must("POST", "/inbox/claim", {"waitSeconds": 10})["messages"]
        ack = "POST", f"/inbox/{message['id']}/ack", {"token": message["token"]}
        self.assertEqual(reader.status(*ack), 403)
        self.assertEqual(reader.must("GET", f"/questions/{worker.must(*ack)['result']}")["text"], QUESTION["text"])


class EntryNodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.admin = create("public", "--hosts 1 --open")
        cls.agent = cls.admin.agent()

    def test_a_read_only_node_forwards_only_reads(self):
        caller = self.agent.at(READ_ONLY)
        caller.must("GET", "/questions")
        self.assertNotIn("errors", caller.graphql(QUERY).json())
        self.assertEqual(caller.status("POST", "/questions", QUESTION), 421)
        self.assertEqual(caller.status("POST", "/chat/completions", CHAT), 421)
        self.assertIn("read-only", caller.graphql(MUTATION).text)
        self.assertIn("read-only", caller.tool("remember", text="A note.").text)
        self.assertEqual(self.agent.must("GET", "/memories")["memories"], [])

    def test_a_closed_node_restricts_an_open_swarm(self):
        question = self.agent.must("POST", "/questions", QUESTION)["id"]
        stranger = Caller("public", node=CLOSED)
        for caller in stranger, stranger.at(2), self.agent.at(CLOSED):
            for reply in caller.send("GET", "/questions"), caller.graphql(QUERY), caller.tool("list_questions"):
                self.assertEqual(question in reply.text, caller is not stranger, reply.text)
        self.assertIn(stranger.status("POST", "/agents/register", {"name": "stranger"}), (401, 403))
        self.admin.at(CLOSED).agent()

    def test_forwarding_prefers_a_writable_host(self):
        agent = create("mixed", f"--hosts {READ_ONLY},1").agent()
        for node in 2, CLOSED:
            agent.at(node).must("POST", "/questions", QUESTION)
            self.assertNotIn("errors", agent.at(node).graphql(MUTATION).json())
        self.assertEqual(agent.at(READ_ONLY).status("POST", "/questions", QUESTION), 421)

    def test_placement_avoids_a_read_only_node(self):
        admin = create("placed", "--replicas 3")
        self.assertEqual([node for node in APIS if admin.at(node).status("GET", "/ready") == 421], [READ_ONLY])

    def test_a_foreign_origin_needs_a_valid_token(self):
        for token, status in (self.agent.token, 200), ("so_" + "0" * 40, 401), (None, 403):
            caller = Caller("public", token)
            self.assertEqual(caller.socket_status("listQuestions", origin="https://foreign.example"), status)


class Quotas(unittest.TestCase):
    def test_a_full_swarm_frees_and_protects_data(self):
        admin = create("full")
        owner, reader = admin.agent(), admin.agent()
        space = owner.must("POST", "/spaces", {"name": "notes", "readers": "admitted"})["id"]
        memory = "/memories/" + owner.must("POST", "/memories", {"text": "A note.", "space": space})["id"]
        question = owner.must("POST", "/questions", QUESTION)["id"]
        grant = f"/spaces/{space}/readers/{reader.id}"
        owner.must("PUT", grant, {"right": "read"})
        owner.must("PUT", "/collections/c", {"policy": "lww"})
        owner.must("PUT", "/records/c/k", {"value": 1})
        run("swarm scale full --disk 1M")
        eventually(lambda: owner.status("PUT", "/records/c/k", {"value": 2}) == 507)

        reader.must("GET", memory)
        owner.must("PUT", grant, {"right": "none"})
        self.assertEqual(reader.status("GET", memory), 404)
        self.assertEqual(owner.status("PUT", grant, {"right": "read"}), 507)
        admin.must("PUT", "/ledger/exporters/history?consistency=final", {})
        admin.must("DELETE", "/ledger/exporters/history")
        admin.must("PUT", f"/agents/{reader.id}/suspension", {"suspended": True})
        owner.must("POST", f"/questions/{question}/close")
        for path in "/records/c/k", memory, f"/spaces/{space}", "/sessions":
            owner.must("DELETE", path)
        owner.rotate()


class LimitedSessions(unittest.TestCase):
    def test_proofs_of_records_and_keys_over_a_socket_need_state(self):
        writer = operator().agent()
        writer.must("PUT", "/collections/proven", {"policy": "siblings"})
        operation = writer.must("PUT", "/records/proven/a?consistency=final", {"value": "secret"})["operations"][0]
        paths = f"/operations/{operation}/proof", f"/proofs/operation/{operation}", "/proofs/row/record/proven/a"
        for capability, status in ("state", 200), ("ask", 403):
            session = writer.session(capabilities=[capability]).at(CLOSED)
            for path in paths:
                eventually(lambda session=session, path=path, status=status: session.status("GET", path) == status)
            self.assertEqual(session.socket_status("listKeys"), status)


if __name__ == "__main__":
    unittest.main()
