"""Founds and grows clusters from one configuration for all hosts. fleet.sh provides the hosts."""

import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from retrying import eventually

PROGRAM = sys.argv.pop(1)
HOSTS = range(1, 10)


def on(host, name=None):
    """The prefix of a command that runs in a host's network and under its name."""
    rename = f'hostname {name or f"h{host}"}; exec "$@"'
    return ["nsenter", f"--net=/run/netns/h{host}", "unshare", "--uts", "sh", "-ec", rename, "-"] if host else []


def kill(host):
    while pids := subprocess.check_output(["ip", "netns", "pids", f"h{host}"]).split():
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(pid), signal.SIGKILL)
        time.sleep(0.05)


def nft(host, rules):
    subprocess.run([*on(host), "nft", rules], check=True)


class FleetCase(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.environ["XDG_CONFIG_HOME"] = str(self.home)
        for host in HOSTS:
            (self.home / f"h{host}").mkdir()
            self.addCleanup(nft, host, "flush ruleset")
            self.addCleanup(kill, host)
        self.tls, self.tokens = None, {}

    def tool(self, line, host=0, status=0, name=None):
        directory = self.home / f"h{host}" if host else self.home
        done = subprocess.run([*on(host, name), PROGRAM, *line.split()], cwd=directory, capture_output=True, text=True)
        self.assertEqual(done.returncode, status, f"{line}: {done.stdout}{done.stderr}")
        return done.stdout if status == 0 else done.stdout + done.stderr

    def at_once(self, function, arguments):
        with ThreadPoolExecutor(len(arguments)) as pool:
            return list(pool.map(function, arguments))

    def plan(self, count, options=""):
        hosts = " ".join(f"h{host}.nodes.example" for host in range(1, count + 1))
        self.tool(f"cluster plan --archives {options} {hosts}")
        self.tool("context add test --dir plan")
        if "--insecure" not in options:
            self.tls = ssl.create_default_context(cafile=self.home / "plan/ca.crt")

    def unpack(self, host, options=""):
        key = f"--master-key ../plan/master-keys/node-{host}.key" if self.tls else ""
        return self.tool(f"node join ../plan/node-{host}.tar --dir node {key} {options}", host)

    def found(self, count, options=""):
        self.plan(count, options)
        self.at_once(lambda host: self.unpack(host, "--founded no" if count == 1 else ""), range(1, count + 1))
        for host in range(1, count + 1):
            self.wait_until_safe(host)
        eventually(lambda: self.tool("member changes"))

    def request(self, host, method, path, body=None, swarm="main"):
        name = f"h{host}.nodes.example"
        if self.tls:
            connection = http.client.HTTPSConnection(name, 8001, timeout=15, context=self.tls)
        else:
            connection = http.client.HTTPConnection(name, 8001, timeout=15)
        with contextlib.closing(connection):
            headers = {"Content-Type": "application/json"}
            if swarm in self.tokens:
                headers["Authorization"] = f"Bearer {self.tokens[swarm]}"
            path = path if swarm == "main" else path.replace("/v1", f"/v1/swarms/{swarm}", 1)
            connection.request(method, path, body and json.dumps(body), headers)
            response = connection.getresponse()
            text = response.read().decode()
        self.assertLess(response.status, 300, f"h{host} {path}: {text}")
        return text

    def wait_until_safe(self, host):
        eventually(lambda: self.request(host, "GET", "/ready?safe=1"))

    def register(self, swarm="main"):
        name = f"agent-{time.monotonic_ns()}"
        self.tool(f"agent register --name {name} --swarm {swarm} --save {name}.token --consistency quorum")
        self.tokens[swarm] = (self.home / f"{name}.token").read_text().strip()

    def remember(self, host, swarm="main", **fields):
        text = f"memory {time.monotonic_ns()}"
        reply = self.request(host, "POST", "/v1/memories?consistency=quorum", {"text": text, **fields}, swarm)
        return f"/v1/memories/{json.loads(reply)['id']}", text

    def members(self):
        listed = json.loads(self.tool("member list -o json"))["members"]
        return {member["name"]: member for member in listed if member["role"] not in (None, "removed")}

    def lose(self, host):
        kill(host)
        shutil.rmtree(self.home / f"h{host}")
        (self.home / f"h{host}").mkdir()

    def log(self, host):
        return (self.home / f"h{host}/node/node.log").read_text()


class Founding(FleetCase):
    def test_a_founder_waits_for_every_other_and_names_them(self):
        self.plan(4)
        self.at_once(self.unpack, [1, 2, 3])
        eventually(lambda: self.assertIn("waiting for 192.0.2.4:4001 to", self.tool("node health --dir node", 1, 1)))
        self.unpack(4)
        for host in (1, 2, 3, 4):
            self.wait_until_safe(host)
            self.assertIn("founding a new cluster", self.log(host))

    def test_the_operator_can_found_without_one_which_then_comes_as_if_it_had_voted(self):
        self.plan(4)
        self.at_once(lambda host: self.unpack(host, "--founded no"), [1, 2, 3])
        self.wait_until_safe(1)
        self.unpack(4)
        self.wait_until_safe(4)
        self.assertIn("the cluster has run before", self.log(4))

    def test_a_founder_without_its_directory_neither_founds_in_a_partition_nor_forgets_its_swarms(self):
        self.found(4)
        self.tool("swarm create orders --replicas 4")
        self.tool("swarm create alone --hosts node-4")
        self.register("orders")
        path, text = self.remember(1, "orders")
        self.lose(4)
        nft(4, "table ip t { chain in { type filter hook input priority 0; udp dport 4001 drop; }; }")
        self.assertIn("waiting for", self.unpack(4))
        nft(4, "flush ruleset")
        self.wait_until_safe(4)
        lost = [line for line in self.log(4).splitlines() if "the vote journal is missing" in line]
        self.assertGreaterEqual(len(lost), 2, "for main and for orders")
        eventually(lambda: self.assertIn("copy-lost", self.tool("cluster status")))
        self.assertIn(text, self.request(4, "GET", path, swarm="orders"))

    def test_the_only_founder_of_a_grown_cluster_does_not_found_it_again(self):
        self.found(1)
        for host in (2, 3):
            self.tool(f"member add h{host}.nodes.example")
            self.tool(f"node join ../h{host}.nodes.example.invitation --dir node", host)
        self.lose(1)
        self.unpack(1)
        eventually(lambda: self.assertIn("the cluster has run before", self.log(1)))
        # Its archive names no other member, and it takes no data from an unknown key.
        eventually(lambda: self.assertIn("the key is unknown", self.log(1)))
        self.assertNotIn("founding a new cluster", self.log(1))
        kill(1)
        shutil.copy(self.home / "h2/node/peers", self.home / "h1/node/peers")
        self.unpack(1)
        eventually(lambda: self.request(1, "GET", "/ready?quorum=1"))

    def test_the_only_initial_member_is_not_told_to_wait_for_others(self):
        self.plan(1)
        self.assertNotIn("other initial members", self.unpack(1))
        self.assertIn("founding a new cluster", self.log(1))

    def test_nodes_that_wait_to_join_do_not_keep_a_cluster_from_being_founded(self):
        self.tool("cluster plan --helm db")
        zone = "db-peers.default.svc.cluster.local"
        hosts = Path("/etc/hosts").read_text()
        self.addCleanup(Path("/etc/hosts").write_text, hosts)
        Path("/etc/hosts").write_text(hosts + "".join(f"192.0.2.{n + 1} db-{n}.{zone}\n" for n in range(5)))
        self.tool("node join ../plan/group.invitation --dir node --timeout 0", 5, name="db-4")
        for host in (1, 2, 3, 4):
            options = f"--master-key ../plan/master-keys/db-{host - 1}.key --advertise 192.0.2.{host} --timeout 0"
            self.tool(f"node join ../plan/node-{host}.tar --dir node {options}", host)
            time.sleep(2)
        eventually(lambda: self.assertEqual(self.tool("node health --dir node", 5), "ready\n"))
        for host in (1, 2, 3, 4):
            self.assertIn("founding a new cluster", self.log(host))

    def test_a_token_admits_no_node_that_is_less_protected_than_the_members(self):
        self.found(1)
        (self.home / "token").write_text(self.tool("node ticket"))
        refusal = self.tool("node join ../token --dir node --insecure", 2, status=1)
        self.assertRegex(refusal, "lacks a master key .* and a TLS certificate")
        self.tool("cluster credentials h2.nodes.example --dir plan --to h2/tls")
        tls = {"api": {"certificateFile": "../tls/api.crt", "privateKeyFile": "../tls/api.key"}}
        (self.home / "h2/tls.json").write_text(json.dumps(tls))
        self.assertIn("has joined", self.tool("node join ../token --dir node --master-key key --settings tls.json", 2))
        self.wait_until_safe(2)


class Group(FleetCase):
    def join(self, host, **options):
        return self.tool("node join ../group.invitation --dir node --timeout 2m", host, **options)

    def test_five_hosts_join_at_once_from_one_file_and_one_returns_without_its_disk(self):
        self.found(3)
        self.tool("member add --count 5 *.nodes.example")
        self.assertNotIn(
            (self.home / "plan/ca.key").read_text().split()[-4], (self.home / "group.invitation").read_text()
        )
        for output in self.at_once(self.join, [4, 5, 6, 7, 8]):
            self.assertRegex(output, r"h\d has joined at https://h\d.nodes.example:8001, without a vote\n")
        self.assertIn("has all its nodes", self.join(9, status=1))
        self.tool("swarm create orders --hosts node-1,node-2,h4,h5")
        written = []
        for swarm in ["orders"] + ["main"] * 8:
            self.register(swarm)
            written.append((swarm, self.tokens[swarm], *eventually(lambda s=swarm: self.remember(4, s))))
        self.assertEqual(subprocess.run(["grep", "-rqa", written[-1][3], self.home]).returncode, 1, "not encrypted")
        lost = self.members()["h4"]["node"]
        self.lose(4)
        self.join(4)
        self.wait_until_safe(4)
        members = self.members()
        self.assertEqual(len(members), 8)
        self.assertNotEqual(members["h4"]["node"], lost)
        self.assertIn("h4", self.tool("swarm health orders"))
        for swarm, self.tokens[swarm], path, text in written:  # noqa: B020
            self.assertIn(text, self.request(4, "GET", path, swarm=swarm))

    def test_the_old_member_stays_while_it_alone_has_a_memory(self):
        self.found(1)
        self.tool("member add --count 1 *.nodes.example")
        (self.home / "label.json").write_text('{"labels": ["cold"]}')
        self.tool("node join ../group.invitation --dir node --settings ../label.json", 2)
        self.register()
        body = {"name": "archive", "label": "cold", "holders": 1}
        space = json.loads(self.request(1, "POST", "/v1/spaces?consistency=quorum", body))["id"]
        eventually(lambda: self.remember(2, space=space))
        lost = self.members()["h2"]["node"]
        self.lose(2)
        self.tool("node join ../group.invitation --dir node --timeout 0", 2)
        eventually(lambda: self.assertIn("member drain --force", self.tool("member changes")))
        time.sleep(8)
        self.assertIn("taking-over", self.tool("node health --dir node", 2))
        self.tool(f"member drain --force {lost}")
        self.wait_until_safe(2)
        self.assertEqual(sorted(self.members()), ["h2", "node-1"])

    def test_a_name_is_taken_from_no_running_node_and_from_no_other_member(self):
        self.found(1, "--insecure")
        self.tool("member add --count 3")
        self.join(2)
        self.assertIn("is not of this invitation", self.join(3, status=1, name="node-1"))
        self.tool("node join ../group.invitation --dir node --timeout 0", 4, name="h2")
        eventually(lambda: self.assertIn("h2 is not down", self.tool("node health --dir node", 4, status=1)))

    def test_a_renewal_reaches_deployed_copies_and_a_revocation_ends_them(self):
        self.found(1)
        self.tool("member add --count 2 --expires 1s *.nodes.example")
        shutil.copy(self.home / "group.invitation", self.home / "copy")
        time.sleep(1)
        self.assertIn("has expired", self.tool("node join ../copy --dir node", 2, status=1))
        self.tool("member add --count 2 --expires 1h")
        self.tool("node join ../copy --dir node", 2)
        self.tool("member revoke group")
        self.assertIn("was revoked", self.tool("node join ../copy --dir node", 3, status=1))

    def test_parallel_and_repeated_invitations_succeed(self):
        self.found(1)
        outputs = self.at_once(lambda host: self.tool(f"member add 192.0.2.{host} -o json"), range(2, 8))
        self.assertEqual(len({json.loads(output)["name"] for output in outputs}), 6)
        self.tool("node join ../192.0.2.2.invitation --dir node", 2)
        self.assertIn("already a member", self.tool("member add 192.0.2.2"))


class BehindNAT(FleetCase):
    def add_laptop(self, host):
        rules = "iifname eth0 ct state new drop"
        nft(host, f"table ip t {{ chain in {{ type filter hook input priority 0; {rules}; }}; }}")
        # All of them are behind one router.
        self.tool(f"member add 192.0.2.200 --behind-nat --to h{host}/invitation")
        self.tool("node join invitation --dir node", host)

    def test_servers_do_not_depend_on_laptops(self):
        self.found(4)
        for host in (5, 6):
            self.add_laptop(host)
        self.tool("swarm create orders")
        eventually(lambda: self.assertIn("up, no API", self.tool("cluster status")))
        eventually(lambda: self.assertEqual(self.tool("node health --dir node", 5), "ready\n"))
        for host in (5, 6):
            kill(host)
        for swarm in ["orders"] + ["main"] * 15:
            self.register(swarm)
            self.remember(1, swarm)
        self.tool("cluster status", status=1)

    def test_the_tolerance_counts_the_only_relay(self):
        self.found(1)
        for host in (2, 3, 4):
            self.add_laptop(host)
        eventually(lambda: self.assertRegex(self.tool("cluster status"), "(?s)final 0 of 1.*only through node-1"))
        self.assertNotIn("link-broken", eventually(lambda: self.tool("cluster status")))


class Certificates(FleetCase):
    def test_an_expiring_certificate_is_reported_and_renewed_under_a_new_ca(self):
        self.found(1)
        self.register()
        issue = (
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=node"
            " -keyout h1/node/api.key -out h1/node/api.crt -CA plan/ca.crt -CAkey plan/ca.key"
            " -addext subjectAltName=DNS:h1.nodes.example -addext basicConstraints=CA:FALSE"
        )
        subprocess.run(issue.split(), cwd=self.home, check=True, capture_output=True)

        def check_metric():
            metrics = dict(line.rsplit(" ", 1) for line in self.request(1, "GET", "/metrics").splitlines())
            expiry = float(metrics["swarmoracle_certificate_expiry_timestamp_seconds"])
            self.assertAlmostEqual(expiry, time.time() + 86_400, delta=300)

        eventually(check_metric)
        self.assertIn("certificate-expiring", self.request(1, "GET", "/ready?safe=1"))

        (self.home / "plan/ca.key").unlink()
        self.tool("cluster credentials --new-ca --dir plan")
        self.tool("cluster status")
        self.tool("cluster credentials h1.nodes.example --dir plan --to renewed")
        for name in ("api.key", "api.crt"):
            shutil.copy(self.home / "renewed" / name, self.home / "h1/node")
        self.tls = ssl.create_default_context(cafile=self.home / "plan/ca.crt")
        eventually(lambda: self.assertNotIn("certificate-expiring", self.request(1, "GET", "/ready")))
        self.tool("member add h2.nodes.example")
        self.tool("node join ../h2.nodes.example.invitation --dir node", 2)
        eventually(lambda: self.tool("cluster status"))

    def test_a_planned_node_starts_although_no_interface_has_its_public_address(self):
        self.tool("cluster plan 198.51.100.7 --tls-name h1.nodes.example")
        self.tls = ssl.create_default_context(cafile=self.home / "plan/ca.crt")
        self.tool("cluster plan 10.9.9.9 --dir private")
        self.assertIn("transport.listen", self.tool("node start --dir ../private/node-1", 1, status=1))
        command = [*on(1), PROGRAM, "node", "start", "--dir", self.home / "plan/node-1"]
        node = self.enterContext(subprocess.Popen(command, stderr=subprocess.DEVNULL))
        self.addCleanup(node.kill)
        self.wait_until_safe(1)
        self.assertEqual(self.tool("node health --dir ../plan/node-1", 1), "ready\n")


class Exposure(FleetCase):
    """What other hosts get from a node with no option, and from one that an earlier release left open."""

    def status(self, host, path, **headers):
        with contextlib.closing(http.client.HTTPConnection(f"h{host}.nodes.example", 8001, timeout=15)) as connection:
            connection.request("GET", path, headers=headers)
            return connection.getresponse().status

    def start_open_node(self):
        """Starts a node as after an upgrade: open on its network address, with no recorded choice."""
        self.tool("cluster plan --insecure --listen 0.0.0.0 h1.nodes.example")
        shutil.move(self.home / "plan/node-1", self.home / "h1/node")
        self.start(1)
        self.wait_until_safe(1)
        self.tool("context add test --dir plan")
        self.register()
        kill(1)
        file = self.home / "h1/node/node.json"
        settings = json.loads(file.read_text())
        del settings["insecure"]
        file.write_text(json.dumps(settings))
        self.start(1)
        eventually(lambda: self.assertIn("loopback-only", self.tool("node health --dir node", 1)))

    def start(self, host):
        with (self.home / f"h{host}/node/node.log").open("a") as log:
            command = [*on(host), "setsid", "-f", PROGRAM, "node", "start", "--dir", "node"]
            subprocess.run(command, cwd=self.home / f"h{host}", stdout=log, stderr=log, check=True)

    def test_an_open_node_serves_only_loopback_until_the_operator_closes_it(self):
        self.start_open_node()
        remedy = "rotate-token --access closed"
        paths = ("/health", "/ready", "/v1/questions", "/v1/ws", "/graphql", "/mcp", "/v1/swarms/other/questions")
        self.assertEqual([self.status(1, path) for path in paths], [200, 503, 403, 403, 403, 403, 403])
        self.assertIn(remedy, self.tool("agent list --api http://192.0.2.1:8001", 2, status=1))
        self.assertIn(remedy, self.tool("doctor node", 1, status=1))
        self.assertIn(remedy, self.log(1))
        self.tool("agent list --api 127.0.0.1:8001", 1)
        self.assertIn("--access closed", self.tool("operator rotate-token", status=64))
        self.tool(f"operator {remedy}")
        self.wait_until_safe(1)
        self.remember(1)
        self.assertEqual(self.status(1, "/v1/questions"), 401)
        self.assertIn("in plain text", self.tool("doctor node", 1, status=1))
        self.assertIn("cluster credentials --new-ca", self.tool("member add h2.nodes.example", status=64))
        self.tool("member add h2.nodes.example --insecure")
        self.assertIn("at http://", self.tool("node join ../h2.nodes.example.invitation --dir node", 2))

    def test_an_open_policy_is_the_choice_which_new_nodes_inherit(self):
        self.start_open_node()
        (self.home / "plan/operator.token").unlink()
        self.tool("operator rotate-token --access open")
        self.assertEqual(self.status(1, "/v1/questions"), 200)
        self.assertEqual(self.status(1, "/v1/questions", Host="page.example"), 403)
        self.tool("operator rotate-token")
        self.tool("member add h2.nodes.example")
        self.tool("node join ../h2.nodes.example.invitation --dir node", 2)
        (self.home / "token").write_text(self.tool("node ticket"))
        self.tool("node join ../token --dir node --advertise h3.nodes.example", 3)
        for host in (2, 3):
            self.wait_until_safe(host)
            self.assertIs(json.loads((self.home / f"h{host}/node/node.json").read_text())["insecure"], True)
        self.tool("swarm create public --open --hosts node-2")
        eventually(lambda: self.assertEqual(self.status(1, "/v1/swarms/public/questions"), 200))
        self.assertEqual(self.status(1, "/v1/swarms/public/questions", Host="page.example"), 403)

    def test_later_certificates_have_the_names_of_the_plan(self):
        self.found(1, "--tls-name h2.nodes.example")
        self.tool("member add 192.0.2.2")
        self.tool("node join ../192.0.2.2.invitation --dir node", 2)
        self.wait_until_safe(2)


class Parties(FleetCase):
    def test_the_guide_to_signed_swarms_works_with_a_ca_for_each_party(self):
        guide = Path("docs/signed.md").read_text().split("## Four parties")[1].split("\n## ")[0]
        steps = [line.strip() for block in re.findall(r"```sh\n(.*?)```", guide, re.DOTALL)
                 for line in block.replace("\\\n", "").splitlines()]
        variables = {"PATH": f"{self.home}:{os.environ['PATH']}"}
        (self.home / "swarmoracle").symlink_to(PROGRAM)

        def step(start, host=1):
            """Runs the guide's line that starts so, as the party of a host."""
            [line] = [line for line in steps if line.removeprefix("swarmoracle ").startswith(start)]
            line = line.replace("sot1_…", "$TOKEN").replace(" &", " >a/node.log 2>&1 &" if line[-1] == "&" else " &")
            if start.startswith("export"):
                line += "\nenv"
            done = subprocess.run([*on(host), "bash", "-ec", line], cwd=self.home / f"h{host}", text=True,
                                  env=os.environ | variables, capture_output=True)
            self.assertEqual(done.returncode, 0, f"{line}: {done.stdout}{done.stderr}")
            return done.stdout + done.stderr

        def export(start):
            variables.update(re.findall(r"^(SSL_CERT_FILE|SWARMORACLE_\w+)=(.*)$", step(start), re.MULTILINE))

        step("cluster plan")
        step("node start")
        variables["A"] = json.loads((self.home / "h1/plan/cluster.json").read_text())["nodes"][0]["id"]
        shutil.copy(self.home / "h1/a/ca.crt", self.home / "h1/a.crt")
        for host, party in zip((2, 3, 4), "BCD", strict=True):
            variables["TOKEN"] = eventually(lambda: step("node ticket")).strip()
            variables[party] = re.search(r"ID is (\w+)", step("node join", host))[1]
            shutil.copy(self.home / f"h{host}/b/ca.crt", self.home / f"h1/{party.lower()}.crt")
        step("cat")
        export("export SSL_CERT_FILE")
        step("validators change")
        step("swarm create")
        eventually(lambda: step("cp b/", 2))
        variables["IDENTITY"] = re.search(r"identity\W+(\S+)", step("signing-key create", 2))[1]
        step("agent register")
        export("export SWARMORACLE_SIGNING_KEY")
        variables["QUESTION"] = re.search(r"[0-9a-f-]{36}", eventually(lambda: step("agent ask", 2)))[0]
        step("agent answer", 2)
        self.assertIn("Is 91 prime?", step("agent show", 2))


if __name__ == "__main__":
    unittest.main()
