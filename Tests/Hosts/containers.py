"""Runs what compose.yaml and kubernetes.yaml describe: containers.py WORK, called by containers.sh.

A container is a process with a network, a name and volumes of its own, and a root that it cannot write.
Engines and their images are not tried here.
"""

import glob
import itertools
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.request

import yaml

work = sys.argv[1]
os.environ["PATH"] = "/run/bin:" + os.environ["PATH"]
USER = 997
# Without numbers for others there is only one user here.
is_mapped = int(open("/proc/self/uid_map").read().split()[2]) > USER
numbers = itertools.count(1)
started = []

ENTER = """
set -e
root="$1" name="$2" user="$3"
shift 3
mount --rbind / "$root"
for place in "$root" "$root/run"; do mount -o remount,bind,ro "$place"; done
mount -t tmpfs tmpfs "$root/tmp"
mount -t tmpfs -o mode=755 tmpfs "$root/run/founders"
while [ "$1" != -- ]; do
  # An engine makes the mount points that an image lacks.
  if [ -f "$1" ]; then touch "$root$2"; else mkdir -p "$root$2"; fi
  mount --bind "$1" "$root$2"
  shift 2
done
shift
hostname "$name"
exec chroot --userspec="$user" "$root" "$@"
"""


def run(*command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, (command, done.returncode, done.stdout, done.stderr)
    return done.stdout


def own(path):
    if is_mapped:
        run("chown", "-R", f"{USER}:{USER}", path)


class Container:
    """One that is described, with its volumes: pairs of a directory here and a place there."""

    def __init__(self, name, volumes, environment=None, address=None, plan=None):
        self.name, self.volumes, self.environment = name, volumes, environment or {}
        self.address, self.plan, self.process = address, plan, None
        self.log, self.root = f"{work}/{name}.log", f"{work}/root-{name}"
        # A device's name has 15 bytes at most.
        self.net = f"c{next(numbers)}"
        for directory, _ in volumes:
            if not os.path.exists(directory):
                os.makedirs(directory)
                own(directory)
        os.makedirs(self.root, exist_ok=True)
        run("ip", "netns", "add", self.net)
        if address:
            run("ip", "link", "add", self.net, "type", "veth", "peer", "eth0", "netns", self.net)
            run("ip", "link", "set", self.net, "master", "bridge", "up")
            for change in ("link set lo up", "link set eth0 up"):
                run("ip", "-n", self.net, *change.split())
            self.move(address)

    def move(self, address):
        self.address = address
        run("ip", "-n", self.net, "address", "flush", "dev", "eth0")
        run("ip", "-n", self.net, "address", "add", f"{address}/24", "dev", "eth0")

    def start(self, *command):
        user = f"{USER}:{USER}" if is_mapped else "0:0"
        mounts = list(itertools.chain(*self.volumes))
        environment = {key: value.replace("$ADDRESS", self.address or "")
                       for key, value in self.environment.items()}
        self.process = subprocess.Popen(
            ["nsenter", f"--net=/run/netns/{self.net}", "unshare", "--mount", "--uts", "bash", "-c",
             ENTER, "bash", self.root, self.name, user, *mounts, "--", *(command or ["run-node"])],
            env={"PATH": os.environ["PATH"], **environment}, stdin=subprocess.DEVNULL,
            stdout=open(self.log, "a"), stderr=subprocess.STDOUT)
        started.append(self)

    def stop(self, how=signal.SIGTERM):
        self.process.send_signal(how)
        return self.process.wait(60)

    def get(self, path):
        """The node's response to the operator of its plan, or None."""
        tls = ssl.create_default_context(cafile=f"{self.plan}/ca.crt")
        # A pod's certificate does not have its address.
        tls.check_hostname = False
        headers = {"Authorization": f"Bearer {open(f'{self.plan}/operator.token').read().strip()}"}
        try:
            request = urllib.request.Request(f"https://{self.address}:8001{path}", headers=headers)
            return json.load(urllib.request.urlopen(request, timeout=2, context=tls))
        except (OSError, ValueError):
            return None


def until(name, what, seconds=120):
    """Waits until something is true, and says how long that took."""
    begun = time.monotonic()
    while not what():
        if time.monotonic() > begun + seconds:
            for log in sorted(glob.glob(f"{work}/*.log")):
                lines = [line for line in open(log) if "handshake ended" not in line]
                print(f"{log}:", *lines[-12:], sep="\n  ", end="", file=sys.stderr)
            sys.exit(f"failed: {name}")
        time.sleep(0.1)
    print(f"passed: {name} ({time.monotonic() - begun:.1f} s)", flush=True)


def have_the_same(nodes):
    roots = [(status or {}).get("lanesRoot") for status in (node.get("/v1/status") for node in nodes)]
    return roots[0] is not None and len(set(roots)) == 1


def votes_anew(node, witness):
    """Whether a node that lost its data votes in the control log again, and on blocks."""
    control = witness.get("/v1/control") or {}
    lives = [member["life"] for member in control.get("members", []) if member["votes"]]
    return (any(life != "0" for life in lives) and not control["changing"]
            and "resumed voting" in open(node.log).read())


class Agent:
    """One that writes through one address."""

    def __init__(self, api, plan):
        self.api, self.plan, self.token = api, plan, f"{work}/{next(numbers)}.token"
        self.questions, self.error = itertools.count(1), ""

    def call(self, *arguments):
        command = ["swarmoracle", "agent", *arguments, "--api", self.api, "--consistency", "final"]
        if self.api.startswith("https://"):
            command += ["--ca-file", f"{self.plan}/ca.crt"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=120)
        self.error = done.stderr
        return done.returncode == 0

    def register(self):
        if os.path.exists(self.token):
            os.remove(self.token)
        return self.call("register", "--name", f"agent {next(numbers)}", "--save", self.token,
                         "--token-file", f"{self.plan}/operator.token")

    def ask(self):
        text = f"Which number follows {next(self.questions)}?"
        arguments = ["ask", text, "--token-file", self.token, "--idempotency-key", text.replace(" ", "-")]
        # 504 leaves the outcome open, and a client then repeats its request.
        return self.call(*arguments) or "returned 504" in self.error and self.call(*arguments)


class Names:
    """A name server, which containers and the proxy ask."""

    def __init__(self):
        self.process = subprocess.Popen(
            ["dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
             "--addn-hosts=/run/names", "--listen-address=10.90.0.1", "--bind-interfaces",
             "--user=root", "--pid-file", "--local=//", "--local=/cluster.local/"],
            stdout=open(f"{work}/names.log", "a"), stderr=subprocess.STDOUT)

    def tell(self, entries):
        with open("/run/names", "w") as file:
            file.writelines(f"{address} {name}\n" for name, address in entries)
        self.process.send_signal(signal.SIGHUP)


class Project:
    """The services of compose.yaml, with volumes of their own."""

    def __init__(self, name, names):
        self.name, self.names = name, names
        self.services = yaml.safe_load(open("configs/containers/compose.yaml"))["services"]
        self.plan = f"{work}/{name}/founders"
        self.planner, self.operator = self.container("plan"), self.container("operator", "10.90.0.9")
        self.nodes = []
        for service in sorted(key for key in self.services if key.startswith("node-")):
            self.add(service)

    def container(self, name, address=None):
        service = self.services[name]
        volumes = [entry.split(":")[:2] for entry in service["volumes"]]
        return Container(
            service.get("hostname", name), [(f"{work}/{self.name}/{volume}", place) for volume, place in volumes],
            service.get("environment"), address, self.plan)

    def add(self, name):
        self.nodes.append(self.container(name, self.services[name]["networks"]["swarm"]["ipv4_address"]))
        self.names.tell([("nodes", node.address) for node in self.nodes] + [("proxy", "10.90.0.1")])
        return self.nodes[-1]

    def words(self, name, key):
        return [word.replace("$$", "$") for word in self.services[name][key]]

    def finish(self, container, *command):
        open(container.log, "w").close()
        container.start(*command)
        assert container.process.wait(120) == 0, open(container.log).read()
        return open(container.log).read()

    def run_plan(self):
        self.finish(self.planner, *self.words("plan", "entrypoint"), *self.words("plan", "command"))

    def operate(self, line):
        directory = self.services["operator"]["working_dir"]
        return self.finish(self.operator, "env", "-C", directory, *self.words("operator", "entrypoint"), *line.split())

    def start_proxy(self):
        """Runs the proxy's command on the host, which has its port."""
        command = [word.replace("/run/ca", f"{work}/{self.name}/ca").replace(
            "/usr/local/etc/haproxy", "configs/containers") for word in self.words("proxy", "command")]
        self.proxy = subprocess.Popen(
            command, env={**os.environ, **self.services["proxy"]["environment"]},
            stdout=open(f"{work}/proxy.log", "a"), stderr=subprocess.STDOUT)

    def down(self):
        self.proxy.terminate()
        self.proxy.wait(60)
        for node in self.nodes:
            assert node.stop() == 0, open(node.log).read()
        for container in started:
            subprocess.run(["ip", "link", "delete", container.net], stderr=subprocess.DEVNULL)


def compose(names):
    project = Project("compose", names)
    nodes = project.nodes
    for _ in range(2):
        project.run_plan()
    for node in nodes:
        mounted = [sorted(os.listdir(volume)) for volume, place in node.volumes if place == "/run/founders"]
        assert mounted == [[f"{node.name}.key", f"{node.name}.tar"]], f"{node.name} mounts {mounted}"
    assert os.listdir(f"{work}/compose/ca") == ["ca.crt"]
    for node in nodes[:-1]:
        node.start()
    waiting = f"waiting for {nodes[-1].address}:4001 to say"
    until("compose: three of four wait for the fourth", lambda: waiting in open(nodes[0].log).read())
    nodes[-1].start()
    project.start_proxy()
    agent = Agent("https://127.0.0.1:8080", project.plan)
    until("compose: with the fourth they agree", agent.register)
    until("compose: all have the same", lambda: have_the_same(nodes))
    stranger = ["swarmoracle", "agent", "list", "--api", agent.api, "--ca-file", f"{project.plan}/ca.crt"]
    until("compose: a stranger cannot read",
          lambda: "reads require authentication" in subprocess.run(stranger, capture_output=True, text=True).stderr)

    project.operate("member add 10.90.0.15 --to invitation/own.invitation")
    project.add("invited").start()
    until("compose: an invited node joins over TLS", lambda: have_the_same(nodes))
    registered = json.loads(project.operate("agent register --name ada -o json"))
    with open(agent.token, "w") as file:
        file.write(registered["token"])
    names_of_fifth = run("openssl", "x509", "-in", f"{work}/compose/node-5/node/api.crt", "-noout", "-text")
    assert "DNS:proxy" in names_of_fifth, names_of_fifth
    agent.api = "https://proxy:8080"
    nodes.pop(3).stop(signal.SIGKILL)
    until("compose: finality survives a crash", agent.ask)
    project.down()


def compose_with_open_volumes(names):
    """Volumes from a release that planned without TLS, and recorded no choice."""
    project = Project("open", names)
    run("swarmoracle", "cluster", "plan", "--insecure", "--archives", "--dir", project.plan,
        *[node.address for node in project.nodes])
    for node in project.nodes:
        run("tar", "-xf", f"{project.plan}/{node.name}.tar", "-C", project.plan)
        file = f"{project.plan}/{node.name}/node.json"
        settings = json.load(open(file))
        del settings["insecure"]
        with open(file, "w") as output:
            json.dump(settings, output)
        shutil.move(f"{project.plan}/{node.name}", f"{work}/open/{node.name}/node")
    run("sed", "-i", f"s,{project.plan},/run/founders,", f"{project.plan}/cluster.json")
    own(f"{work}/open")
    project.run_plan()
    for node in project.nodes:
        node.start()
    project.start_proxy()
    agent = Agent("http://127.0.0.1:8080", project.plan)
    until("open volumes: the operator is served", agent.register)
    assert not agent.ask() and "rotate-token --access closed" in agent.error, agent.error
    project.operate("operator rotate-token --access closed")
    until("open volumes: one command lets agents in again", agent.ask)
    project.down()


def kubernetes(names):
    documents = list(yaml.safe_load_all(open("configs/containers/kubernetes.yaml")))

    def spec(kind):
        found = next(document for document in documents if document["kind"] == kind)
        container = found["spec"]["template"]["spec"]["containers"][0]
        variables = {entry["name"]: entry.get("value", "$ADDRESS") for entry in container["env"]}
        return found["metadata"]["name"], found["spec"], variables

    name, pods, variables = spec("StatefulSet")
    service, domain = pods["serviceName"], "default.svc.cluster.local"
    founders, plan = f"{work}/secret", f"{work}/manifest/plan"
    os.makedirs(founders)
    os.makedirs(f"{work}/manifest")
    mounts = [mount for mount in pods["template"]["spec"]["containers"][0]["volumeMounts"]
              if mount["name"] == "founders"]

    def follow(title):
        """Runs the reference's commands up to the first for kubectl, and puts its files into the secret."""
        page = open("docs/reference/containers.md").read()
        script, secret = re.search(f"# {title}\n.*?```sh\n(.*?)kubectl create secret(.*?)```", page, re.S).groups()
        run("env", "-C", f"{work}/manifest", "bash", "-ec", script)
        for key, file in re.findall(r"(?:([\w.-]+\.(?:tar|key))=)?(plan/[\w./-]+)", secret):
            shutil.copy(f"{work}/manifest/{file}", f"{founders}/{key or os.path.basename(file)}")
        own(founders)

    def pod(index):
        entries = [(mount.get("subPath") or mount["subPathExpr"].replace("$(POD)", f"{name}-{index}"),
                    mount["mountPath"]) for mount in mounts]
        assert all(key.startswith((f"{name}-{index}.", "group.")) for key, _ in entries), entries
        volumes = [(f"{work}/{name}-{index}", "/var/lib/swarmoracle")] + [
            (f"{founders}/{key}", place) for key, place in entries if os.path.exists(f"{founders}/{key}")]
        return Container(f"{name}-{index}", volumes, variables, f"10.90.0.{20 + index}", plan)

    def publish():
        names.tell(
            [(f"{node.name}.{service}.{domain}", node.address) for node in nodes]
            + [(f"{service}.{domain}", node.address) for node in nodes]
            + [(f"{name}-proxy.{domain}", "10.90.0.1")]
            + [(f"{name}.{domain}", node.address) for node in nodes if node.get("/ready")])

    follow("A plain Kubernetes manifest")
    nodes = [pod(index) for index in range(pods["replicas"])]
    publish()
    for node in nodes:
        node.start()

    nodes_name = spec("Deployment")[2]["NODES"].replace("$(NAMESPACE)", "default")
    subprocess.Popen(
        ["haproxy", "-f", "configs/containers/haproxy.cfg"], env={**os.environ, "NODES": nodes_name},
        stdout=open(f"{work}/proxy.log", "a"), stderr=subprocess.STDOUT)
    agent = Agent(f"https://{name}-proxy:8080", plan)
    until("kubernetes: pods find each other by name, and agree", agent.register)
    until("kubernetes: all have the same", lambda: have_the_same(nodes))

    nodes[1].stop(signal.SIGKILL)
    assert all(agent.ask() for _ in range(10)), f"a question was lost: {agent.error}"
    nodes[1].move("10.90.0.31")
    publish()
    nodes[1].start()
    until("kubernetes: one returns with another address", lambda: have_the_same(nodes))

    for node in nodes:
        assert node.stop() == 0, open(node.log).read()
    for index, node in enumerate(nodes):
        node.move(f"10.90.0.{40 + index}")
    publish()
    for node in nodes:
        node.start()
    until("kubernetes: all return with other addresses, and agree", agent.ask)

    nodes[2].stop(signal.SIGKILL)
    shutil.rmtree(f"{work}/{nodes[2].name}/node")
    publish()
    nodes[2].start()
    until("kubernetes: one returns without its volume", lambda: have_the_same(nodes))
    assert "the Raft log is missing" in open(nodes[2].log).read()
    until("kubernetes: and votes again", lambda: votes_anew(nodes[2], nodes[0]))
    # It abstains from what it may have voted on before: some blocks take the others.
    assert all(agent.ask() for _ in range(5)), f"a question was lost: {agent.error}"
    nodes[3].stop(signal.SIGKILL)
    until("kubernetes: as one of three that agree", agent.ask)
    nodes[3].start()

    os.environ["XDG_CONFIG_HOME"] = f"{work}/manifest"
    run("swarmoracle", "context", "add", name, "--dir", plan, "--api", agent.api)
    follow("Add nodes to the manifest")
    nodes.append(pod(len(nodes)))
    publish()
    nodes[-1].start()
    until("kubernetes: a fifth joins with the group invitation", lambda: have_the_same(nodes))

    for node in nodes:
        directory = f"{work}/{node.name}/node"
        assert not os.path.exists(f"{work}/{node.name}/master-keys"), f"{node.name} stores its master key"
        assert json.load(open(f"{directory}/node.json"))["backup"]["directory"] == "backups"
        assert f"DNS:{name}-proxy" in run("openssl", "x509", "-in", f"{directory}/api.crt", "-noout", "-text")
        assert subprocess.run(["grep", "-rqaF", "Which number follows", directory]).returncode == 1
    stranger = ["swarmoracle", "agent", "list", "--api", agent.api, "--ca-file", f"{plan}/ca.crt"]
    refusal = subprocess.run(stranger, capture_output=True, text=True, env={"PATH": os.environ["PATH"]})
    assert "returned 401" in refusal.stderr, refusal
    print("passed: kubernetes: every pod has TLS, tokens, encryption and a backup schedule")


names = Names()
compose(names)
compose_with_open_volumes(names)
kubernetes(names)
