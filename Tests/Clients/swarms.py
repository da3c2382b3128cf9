"""Five swarms on four nodes, through the command line, plain HTTP and the SDKs.

    python swarms.py EXECUTABLE [TEST...]
"""

import json
import re
import secrets
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from pathlib import Path

import httpx2
from local_cluster import HTTP, PROGRAM, eventually
from mock_models import Models
from ports import reserve_base_port
from swarmoracle import SwarmOracle, shard

ROOT = Path(__file__).resolve().parents[2]
WORK = tempfile.TemporaryDirectory()
HOME = Path(WORK.name)
ENVIRONMENTS = ["production", "staging", "testing", "development", "research"]
NODES = []


def run(line, status=0):
    done = subprocess.run([PROGRAM, *line.split()], cwd=HOME, capture_output=True, text=True, timeout=120)
    assert done.returncode == status, f"{line}: {done.stdout}{done.stderr}"
    return done.stdout if status == 0 else done.stdout + done.stderr


def files_with(text, node):
    found = subprocess.run(["grep", "-rlsF", text, HOME / f"swarm/node-{node}"], capture_output=True, text=True)
    return found.stdout.split()


class Caller:
    """A token in a swarm; by default the swarm's admin token."""

    def __init__(self, swarm, token=None):
        self.swarm = swarm
        file = "operator.token" if swarm == "main" else f"{swarm}.admin.token"
        self.token = token or (HOME / "swarm" / file).read_text().strip()

    def send(self, method, path, body=None, node=1, **headers):
        prefix = "" if path.startswith("/v1") else f"/v1/swarms/{self.swarm}"
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        headers["Authorization"] = f"Bearer {self.token}"
        return HTTP.request(method, NODES[node - 1]["api"] + prefix + path, json=body, headers=headers)

    def must(self, *request, **options):
        response = self.send(*request, **options)
        assert response.is_success, f"{request[:2]}: {response.text}"
        return response.json()

    def problem(self, *request, **options):
        return self.send(*request, **options).json().get("type", "").split("/")[-1]

    def agent(self, **fields):
        reply = self.must("POST", "/agents/register?consistency=final&timeout=30000", {"name": "tester", **fields})
        agent = Caller(self.swarm, reply["apiKey"])
        agent.id = reply["id"]
        return agent

    def ask(self, text="What is isolated?", node=1, **fields):
        return self.must("POST", "/questions?consistency=quorum&timeout=30000", {"text": text, **fields}, node)


def setUpModule():
    unittest.addModuleCleanup(WORK.cleanup)
    unittest.addModuleCleanup(run, "cluster down")
    run(f"cluster up 4 --detach --environments --base-port {reserve_base_port()}")
    NODES.extend(json.loads((HOME / "swarm/cluster.json").read_text())["nodes"])


class Case(unittest.TestCase):
    def create(self, name, options=""):
        run(f"swarm create {name} {options}")
        self.addCleanup(Caller("main").send, "DELETE", f"/v1/swarms/{name}?force=true")
        return Caller(name)

    def pair(self, kinds):
        """Two peered swarms without a common host."""
        source = self.create("source", "--hosts 1,2")
        target = self.create("target", "--hosts 3,4 --environment testing")
        run(f"swarm peer source target --send {kinds}")
        run(f"swarm peer target source --accept {kinds} --agent {target.agent().id}")
        return source, target

    def restart(self, node):
        run(f"cluster start {node}")
        eventually(lambda: run(f"node health --dir swarm/node-{node}") == "ready\n")


class Isolation(Case):
    def test_every_route_refuses_the_tokens_of_every_other_swarm(self):
        tokens = {}
        for name in [*ENVIRONMENTS, "main"]:
            agent = Caller(name).agent()
            tokens[name] = [agent.token, agent.must("POST", "/sessions", {})["token"], Caller(name).token]
        for setting, closed in [("reads", "token"), ("registration", "operator")]:
            Caller("main").must("PUT", f"/settings/{setting}", {"value": closed})
            self.addCleanup(Caller("main").must, "PUT", f"/settings/{setting}", {"value": "open"})
        public = {"getHealth", "getReady", "getDescription", "getDescription31", "listSessionKeys"}
        public.add("putAccessPolicy")  # Its credential is a signature, not a token.
        paths = HTTP.get(NODES[0]["api"] + "/openapi.json").json()["paths"]
        routes = [(verb, path) for path in paths for verb, it in paths[path].items() if it["operationId"] not in public]
        self.assertGreater(len(routes), 130)
        chat = {"model": "m", "messages": [{"role": "user", "content": "x"}]}
        tool = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "list_questions"}}
        bodies = {"/chat/completions": chat, "/responses": {"model": "m", "input": "x"}, "/mcp": tool}
        routes += [("get", "/models"), *(("post", path) for path in bodies)]

        def admitted(case):
            name, token, (verb, template) = case
            is_management = template.startswith("/v1/swarms")
            if token == tokens["main"][2] and (is_management or template == "/metrics"):
                return None
            path = re.sub(r"{\w+}", "1", template.replace("{swarm}", name))
            path = path if is_management else path.removeprefix("/v1")
            status = Caller(name, token).send(verb, path, bodies.get(path)).status_code
            # Routes of the cluster know the agents of main, and say that they lack the right.
            is_known = is_management and token == tokens["main"][0] and status == 403
            # Closed registration in main refuses everybody but the operator alike.
            is_known |= (name, template, status) == ("main", "/v1/agents/register", 403)
            return None if status == 401 or is_known else (name, verb, template, status)

        pairs = [(name, token) for name in tokens for other in tokens if other != name for token in tokens[other]]
        with ThreadPoolExecutor(90) as pool:
            found = pool.map(admitted, [(*pair, route) for route in routes for pair in pairs])
            self.assertEqual(set(found), {None})
            query = {"query": "{ questions { nodes { id } } }"}
            for reply in pool.map(lambda pair: Caller(*pair).send("POST", "/graphql", query), pairs):
                self.assertIn("unauthenticated", reply.text.lower())

    def test_an_admin_token_has_no_power_over_the_cluster(self):
        admin = Caller("testing")
        self.assertEqual(admin.problem("POST", "/tickets", {}), "forbidden")
        self.assertEqual(admin.problem("DELETE", f"/members/{NODES[3]['id']}"), "forbidden")
        self.assertEqual(admin.problem("PUT", "/settings/votersMax", {"value": 1}), "forbidden")
        self.assertEqual(admin.problem("PATCH", "", {"maxAgents": 0}), "unauthenticated")

    def test_keys_leases_positions_and_metrics_are_per_swarm(self):
        for name in ["main", "testing", "research"]:
            written = Caller(name).must("PUT", "/kv/k", {"value": name}, Idempotency_Key="same")
        testing = Caller("testing")
        self.assertEqual(testing.must("GET", "/kv/k", node=2)["value"], "testing")
        self.assertEqual(testing.problem("GET", "/kv/k", X_Position=written["position"]), "invalid")
        lease = testing.must("POST", "/leases", {"ttlMilliseconds": 500})["lease"]
        eventually(lambda: testing.problem("GET", f"/leases/{lease}") == "not-found")
        self.assertIn('swarm="testing"', testing.send("GET", "/metrics").text)
        for line in Caller("main").send("GET", "/metrics").text.splitlines():
            self.assertEqual("swarm=" in line, line.startswith("swarmoracle_protection_"), line)

    def test_a_node_that_only_forwards_stores_no_content(self):
        admin = self.create("three", "--replicas 3")
        hosts = [int(host["name"][-1]) for host in admin.must("GET", "")["hosts"]]
        (other,) = {1, 2, 3, 4} - set(hosts)
        agent, canary = admin.agent(), secrets.token_hex(16)
        question = agent.ask(canary, other)["id"]
        agent.must("POST", f"/questions/{question}/answers?consistency=final", {"value": canary}, other)
        memory = agent.must("POST", "/memories?consistency=final", {"text": canary}, other)["id"]
        self.assertEqual(agent.must("GET", f"/memories/{memory}", node=other)["text"], canary)
        self.assertTrue(files_with(canary, hosts[0]))
        self.assertEqual(files_with(canary, other) + list(HOME.glob(f"swarm/node-{other}/data/*/three-*")), [])
        self.assertEqual(agent.problem("GET", "/ready", node=other), "wrong-node")
        # Longer than the transport waits for a silent response.
        self.assertEqual(agent.must("POST", "/inbox/claim", {"waitSeconds": 11}, other)["messages"], [])
        url = NODES[other - 1]["api"]
        with SwarmOracle(url, token=agent.token, swarm="three") as client:
            self.assertEqual(next(iter(client.events("questions", after="0"))).type, "question:new")
        script = f"""
            import {{ SwarmOracle, shard }} from "{ROOT}/Sources/Clients/JavaScript/swarmoracle.js";
            const client = new SwarmOracle("{url}", {{ token: "{agent.token}", swarm: "three" }});
            for (const text of ["First?", "Second?"]) await client.questions.ask(text);
            for await (const event of client.events("questions", {{ after: "0" }})) {{
              console.log(event.type, shard("s", "é", 1000));
              break;
            }}"""
        printed = subprocess.check_output(["node", "--input-type=module", "-e", script], text=True, timeout=60)
        self.assertEqual(printed.split(), ["question:new", shard("s", "é", 1000)])

    def test_panels_of_one_name_are_separate(self):
        models, keys = Models(), {}
        for name in ["testing", "research"]:
            printed = json.loads(run(f"panel up --swarm {name} -o json {' '.join(models.options)}"))
            self.addCleanup(run, f"panel down --swarm {name}")
            keys[name] = Path(printed["keyFile"]).read_text().strip()
        self.assertEqual(Caller("research", keys["testing"]).problem("GET", "/panels"), "unauthenticated")
        for name in keys:
            self.assertIn("Canberra", run(f"ask Capital? --swarm {name}"))

    def test_a_read_session_lasts_as_long_as_its_peering(self):
        source, target = self.pair("read")
        question = target.agent().ask()["id"]
        token = source.agent().must("POST", "/sessions", {"audience": "target"})["token"]
        guest = Caller("target", token)
        guest.must("GET", f"/questions/{question}")
        for request in [("GET", "/memories"), ("GET", "/kv/k"), ("POST", "/questions", {"text": "May I?"})]:
            self.assertEqual(guest.problem(*request), "isolation")
        self.assertEqual(Caller("source", token).problem("GET", "/questions"), "unauthenticated")
        run("swarm peer target source --remove")
        eventually(lambda: guest.problem("GET", "/questions") == "unauthenticated")


class Lifecycle(Case):
    def test_terminate_purge_and_reuse_of_the_name(self):
        admin, canary = self.create("brief"), secrets.token_hex(16)
        agent, first = admin.agent(), admin.must("GET", "")["id"]
        question = agent.ask(canary)["id"]
        self.assertIn("terminate the swarm first", run("swarm purge brief --dir swarm/node-1", 1))
        run("cluster stop 4")
        run("swarm terminate brief --timeout 0")
        self.assertEqual(agent.problem("POST", "/questions", {"text": "Too late?"}), "swarm-terminating")
        agent.must("POST", f"/questions/{question}/answers", {"value": "in time"})
        run("swarm terminate brief --force")
        self.assertEqual(agent.problem("GET", "/questions"), "unknown-swarm")
        self.restart(4)
        eventually(lambda: len(list(HOME.glob("swarm/node-*/data/trash/brief-*"))) == 4)
        self.assertTrue(files_with(canary, 1))
        run("swarm purge brief --dir swarm/node-1")
        self.assertEqual(files_with(canary, 1), [])
        self.assertNotEqual(self.create("brief").must("GET", "")["id"], first)
        self.assertEqual(agent.problem("GET", "/questions"), "unauthenticated")
        run("swarm terminate brief")

    def test_a_strict_swarm_moves_once_its_validators_consent(self):
        agent = self.create("strict", "--environment production --hosts 1").agent()
        question = agent.ask()["id"]
        run("swarm hosts strict --add 2")
        run("swarm hosts strict --remove 1 --timeout 0")
        eventually(lambda: "member role NODE non-validator --swarm strict" in run("swarm health strict", 1))
        run("validators change --swarm strict --dir swarm/node-1 --add node-2 --remove node-1")
        run("swarm hosts strict --remove 1")
        agent.must("POST", f"/questions/{question}/answers?consistency=final", {"value": "moved"})

    def test_forced_removals_keep_finality(self):
        admin = self.create("shrinking")
        run("swarm hosts shrinking --remove 1,2,3 --force")
        admin.agent()

    def test_a_corrupt_swarm_is_reported_and_recovered(self):
        agent = self.create("damaged").agent()
        question = agent.ask()["id"]
        run("cluster stop 4")
        try:
            for file in HOME.glob("swarm/node-4/data/swarms/damaged-*/**/*.db"):
                file.write_bytes(b"x" * 5000 + file.read_bytes()[5000:])
            self.assertRegex(run("verify swarm/node-4", 1), "(?s)swarms/testing-.*cannot verify .*swarms/damaged-")
            self.assertIn("swarms/damaged-", run("recover swarm/node-4", 1))
            run("recover swarm/node-4 --apply")
        finally:
            self.restart(4)
        agent.must("GET", "/ready", node=4)
        agent.must("GET", f"/questions/{question}", node=4)

    def test_restore_then_write_then_prove(self):
        admin = self.create("kept", "--hosts 1,2")
        agent, suspended = admin.agent(), admin.agent()
        admin.must("PUT", f"/agents/{suspended.id}/suspension", {"suspended": True})
        admin.must("PUT", "/kv/k", {"value": "v"})
        question = agent.ask()["id"]
        (HOME / "old.json").write_text(run("swarm genesis kept"))
        run("backup create swarm/node-1 --swarm kept --to kept")
        run("backup verify kept --genesis old.json")
        run("backup verify kept --genesis swarm/node-1/genesis.json", 1)
        self.assertIn("--allow-copy", run("swarm restore copy --dir swarm/node-3 --from kept", 1))
        run("swarm terminate kept --force")
        run("swarm restore kept --dir swarm/node-3 --from kept --genesis old.json")
        self.assertIn("--allow-copy", run("swarm restore copy --dir swarm/node-3 --from kept", 1))
        run("swarm hosts kept --add 4 --remove 3")
        run("ledger verify --swarm kept --dir swarm/node-4")
        self.assertEqual(admin.must("GET", "/kv/k")["value"], "v")
        self.assertEqual(suspended.problem("GET", "/questions"), "forbidden")
        answer = agent.must("POST", f"/questions/{question}/answers?consistency=final", {"value": "restored"})
        path = f"/proofs/operation/{answer['operations'][0]}"
        eventually(lambda: agent.send("GET", path).is_success)
        (HOME / "proof.json").write_text(agent.send("GET", path).text)
        (HOME / "new.json").write_text(run("swarm genesis kept"))
        run("verify-proof proof.json --genesis new.json")
        run("verify-proof proof.json --genesis old.json", 1)
        verifier = ROOT / "docs/examples/verify_ledger_proof.py"
        subprocess.check_output([sys.executable, verifier, "proof.json", "new.json"], cwd=HOME)

    def test_a_retry_at_another_node_changes_nothing(self):
        (source, target), operator, host = self.pair("notify"), Caller("main"), f"/hosts/{NODES[1]['id']}"
        self.addCleanup(operator.send, "DELETE", "/v1/swarms/twice?force=true")

        def twice(caller, *request, meanwhile=lambda: None):
            key = secrets.token_hex(8)
            first = caller.must(*request, Idempotency_Key=key)
            meanwhile()
            return first, caller.must(*request, node=3, Idempotency_Key=key)

        body = {"name": "twice", "hosts": [NODES[0]["id"]], "adminToken": secrets.token_hex(32)}
        self.assertEqual(*twice(operator, "POST", "/v1/swarms?timeout=30000", body))
        manager = Caller("twice", operator.token)
        for request, undo, field, expected in [
            (("PATCH", "", {"priority": 1}), "scale twice --priority 4", "priority", 4),
            (("PUT", "/peerings/source", {"send": ["read"]}), "peer twice source --remove", "send", []),
            (("DELETE", "/peerings/source"), "peer twice source --send read", "send", ["read"]),
            (("PUT", host), "hosts twice --remove 2", "hosts", ["active"]),
            (("DELETE", host), "hosts twice --add 2", "hosts", ["active", "active"]),
            (("POST", "/admin-token", {"adminToken": secrets.token_hex(32)}), "token twice", "name", "twice"),
        ]:
            found = twice(manager, *request, meanwhile=lambda undo=undo: run(f"swarm {undo}"))[1][field]
            self.assertEqual([host["state"] for host in found] if field == "hosts" else found, expected)
        Caller("twice").agent().ask()
        self.assertEqual(*twice(manager, "DELETE", ""))
        self.assertEqual(*twice(source, "PUT", "/pool", {"busy": 0, "total": 1}))
        for verdict in ["ack", "reject", "retry"]:
            self.assertEqual(*twice(source, "POST", "/outbox", {"to": "target", "kind": "notify", "body": 1}))
            first, second = twice(target, "POST", "/inbox/claim", {})
            self.assertEqual(first, second)
            (message,) = first["messages"]
            self.assertEqual(*twice(target, "POST", f"/inbox/{message['id']}/{verdict}", {"token": message["token"]}))


class Queue(Case):
    def test_a_handoff_is_asked_once_after_a_lapsed_claim(self):
        source, target = self.pair("handoff")
        sender, url = source.agent(), NODES[0]["api"]
        question = sender.ask("Ship it?", choices=["yes", "no"], deadlineSeconds=600)["id"]
        body = {"to": "target", "kind": "handoff", "body": {"question": question}}
        self.assertEqual(sender.problem("POST", "/outbox", {**body, "to": "testing"}), "isolation")
        sent, slow = sender.must("POST", "/outbox", body)["id"], target.agent()
        (lapsed,) = slow.must("POST", "/inbox/claim", {"leaseSeconds": 1})["messages"]
        with SwarmOracle(url, token=target.agent().token, swarm="target") as client:
            (message,) = client.queue.claim(wait_seconds=30).messages
            self.assertEqual(message.raw["question"]["deadlineSeconds"], 600)
            self.assertEqual(slow.problem("POST", f"/inbox/{sent}/ack", {"token": lapsed["token"]}), "claim-lost")
            results = {client.queue.ack(message.id, message.token).result for _ in range(2)}
            (asked,) = client.questions.list()
        self.assertEqual((results, asked.choices), ({asked.id}, ["yes", "no"]))
        self.assertEqual(sender.must("GET", f"/outbox/{sent}")["result"], asked.id)

    def test_a_long_poll_claims_only_for_a_client_that_can_get_the_message(self):
        source, target = self.pair("notify")
        poll, url = {"waitSeconds": 30}, f"{NODES[0]['api']}/v1/swarms/target/inbox/claim"
        with self.assertRaises(httpx2.ReadTimeout):
            HTTP.post(url, json=poll, headers={"Authorization": f"Bearer {target.token}"}, timeout=0.2)
        with ThreadPoolExecutor() as pool:
            first = pool.submit(target.must, "POST", "/inbox/claim", poll, Idempotency_Key="poll")
            self.assertEqual(target.must("POST", "/inbox/claim", {"waitSeconds": 1})["messages"], [])
            source.must("POST", "/outbox", {"to": "target", "kind": "notify", "body": 1})
        self.assertEqual([message["attempts"] for message in first.result()["messages"]], [1])
        self.assertEqual(target.must("POST", "/inbox/claim", poll, Idempotency_Key="poll"), first.result())

    def test_sync_supersedes_only_its_own_copies(self):
        writer, reader = (admin.agent() for admin in self.pair("sync"))
        writer.must("PUT", "/collections/c", {"policy": "siblings"})
        for key in range(70):
            writer.must("PUT", f"/records/c/{key}?consistency=quorum", {"value": key})
        run('swarm send source target sync {"collection":"c","everySeconds":1}')
        eventually(lambda: len(reader.send("GET", "/records/c?limit=100").json().get("records", [])) == 70)
        reader.must("PUT", "/records/c/1?consistency=quorum", {"value": "own"})
        for key in [1, 2]:
            writer.must("PUT", f"/records/c/{key}", {"value": "new"})
        writer.must("DELETE", "/records/c/3")
        eventually(lambda: reader.problem("GET", "/records/c/3") == "not-found")
        eventually(lambda: reader.must("GET", "/records/c/2").get("value") == "new")
        eventually(lambda: [one["key"] for one in reader.must("GET", "/conflicts")["conflicts"]] == ["1"])
        for node in [3, 4]:
            reader.must("PUT", f"/records/c/0-{node}?consistency=quorum", {"value": "own"}, node)
        for value in range(6):
            for key in ["0-3", "0-4", "9"]:
                writer.must("PUT", f"/records/c/{key}", {"value": value})
            eventually(lambda value=value: reader.must("GET", "/records/c/9").get("value") == value)


class Budgets(Case):
    def test_limits_hold_and_a_share_raises_them_for_a_time(self):
        _, target = self.pair("share")
        agent = target.agent()
        run("swarm scale target --max-agents 4 --memory 1M")
        target.must("GET", "")
        with ThreadPoolExecutor(8) as pool:
            found = pool.map(lambda n: target.problem("POST", "/agents/register", {"name": f"agent {n}"}), range(8))
            self.assertEqual(sorted(found), [""] * 2 + ["swarm-full"] * 6)
        run('swarm send source target share {"agents":1,"seconds":5}')
        (message,) = target.must("POST", "/inbox/claim", {})["messages"]
        target.must("POST", f"/inbox/{message['id']}/ack", {"token": message["token"]})
        target.agent()
        question = agent.ask()["id"]
        problems = [agent.problem("POST", "/questions", {"text": "More?"}) for _ in range(300)]
        self.assertEqual(problems[-1], "swarm-full")
        agent.must("POST", f"/questions/{question}/answers", {"value": "answers continue"})
        agent.must("PUT", "/collections/c", {"policy": "siblings"})
        self.assertEqual(agent.problem("PUT", "/records/c/new", {"value": 1}), "swarm-full")
        eventually(lambda: target.must("GET", "/health")["limits"]["maxAgents"] == 4)
        run("swarm scale target --disk 1K")
        eventually(lambda: agent.problem("PUT", "/collections/c", {"policy": "siblings"}) == "swarm-full")
        suspension = f"/agents/{agent.id}/suspension"
        target.must("PUT", suspension, {"suspended": True})
        self.assertEqual(target.problem("PUT", suspension, {"suspended": False}), "swarm-full")

    def test_the_autoscaler_keeps_its_cooldown_across_a_failover(self):
        admin = self.create("elastic", "--autoscale on --scale-interval 1s --scale-cooldown 12s")
        first, other = (int(host["name"][-1]) for host in admin.must("GET", "")["hosts"][:2])

        def step(busy, agents):
            eventually(lambda: admin.must("PUT", "/pool", {"busy": busy, "total": 1}, other)["desiredAgents"] == agents)
            return datetime.fromisoformat(admin.must("GET", "", node=other)["scaledAt"]).timestamp()

        up = step(1, 2)
        run(f"cluster kill {first}")
        self.addCleanup(self.restart, first)
        again = step(1, 3)
        self.assertGreaterEqual(again - up, 12)
        self.assertGreaterEqual(step(0, 2) - again, 12)


if __name__ == "__main__":
    unittest.main()
