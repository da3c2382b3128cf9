"""A stand-in for the kubelets, a volume provisioner and cluster DNS, in the namespace "default": kubelet.py STATE

A pod is its first container: process 1 in the image's read-only tree, with its own user, network and address. It
imitates secrets, config maps and their updates, claims, subPath, fsGroup, restarts, and startup, readiness and liveness
probes over HTTP. It ignores limits, seccomp and hooks. A service's name resolves to its pods. A pod's output goes to
STATE/POD.log.

With IDLE_PODS=1, pods run no process. Each is ready unless STATE/unready has a file named after it or its image.
"""

import base64
import contextlib
import functools
import http.client
import itertools
import json
import os
import re
import signal
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.request
from pathlib import Path

STATE = Path(sys.argv[1])
RESTART_SECONDS = 10
VOLUME_SYNC_SECONDS = 5


def shell(line):
    return subprocess.run(["bash", "-ec", line], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def api(path, method="GET", body=None, scope="namespaces/default/"):
    kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
    url = f"http://127.0.0.1:8002/api/v1/{scope}{path}"
    request = urllib.request.Request(url, body and json.dumps(body).encode(), {"Content-Type": kind}, method=method)
    with urllib.request.urlopen(request) as response:
        return json.load(response)


@functools.cache
def image(name):
    """Returns an image's tree and its command."""
    command = json.loads(shell(f"buildah inspect --type image {name}"))["OCIv1"]["config"]["Cmd"]
    return shell(f"buildah mount $(buildah from --pull-never {name})"), command


def provision(provisioned):
    """Creates a volume, which any host can attach, for each new claim."""
    for claim in api("persistentvolumeclaims")["items"]:
        reference = {key: claim["metadata"][key] for key in ("name", "namespace", "uid")}
        if reference["uid"] in provisioned:
            continue
        spec = {
            "accessModes": claim["spec"]["accessModes"],
            "capacity": claim["spec"]["resources"]["requests"],
            "claimRef": reference,
            "hostPath": {"path": str(STATE / "volumes" / reference["uid"])},
        }
        api("persistentvolumes", "POST", {"metadata": {"name": reference["uid"]}, "spec": spec}, scope="")
        provisioned.add(reference["uid"])


class Probe:
    """One probe of a container's run."""

    def __init__(self, container, kind, address):
        self.spec, self.address = container.get(kind), address
        self.ports = {port.get("name"): port["containerPort"] for port in container["ports"]}
        self.has_passed, self.failures, self.due = self.spec is None, 0, 0

    @property
    def has_failed(self):
        return self.spec is not None and self.failures >= self.spec["failureThreshold"]

    def run_if_due(self):
        if self.spec is None or time.monotonic() < self.due:
            return
        self.due = time.monotonic() + self.spec["periodSeconds"]
        get = self.spec["httpGet"]
        url = f"{get['scheme']}://{self.address}:{self.ports.get(get['port'], get['port'])}{get['path']}"
        try:
            # Like the kubelet, it does not verify the certificate.
            context = ssl._create_unverified_context()
            urllib.request.urlopen(url, timeout=self.spec["timeoutSeconds"], context=context).close()
        except (OSError, http.client.HTTPException):
            self.failures += 1
        else:
            self.has_passed, self.failures = True, 0


class Pod:
    """A scheduled pod, as the API server sees it."""

    numbers = itertools.cycle(range(10, 250))

    def __init__(self, item):
        self.metadata, self.spec = item["metadata"], item["spec"]
        self.name, self.container = self.metadata["name"], self.spec["containers"][0]
        self.number = next(self.numbers)
        self.address = f"10.90.0.{self.number}"
        self.is_ready, self.starts, self.reported = False, 0, None

    def delete(self):
        options = {"gracePeriodSeconds": 0, "preconditions": {"uid": self.metadata["uid"]}}
        with contextlib.suppress(urllib.error.HTTPError):
            api(f"pods/{self.name}", "DELETE", options)

    def report(self):
        if self.reported == (self.is_ready, self.starts):
            return
        now = time.strftime("%FT%TZ", time.gmtime())
        container = {key: self.container[key] for key in ("name", "image")}
        container |= {"ready": self.is_ready, "restartCount": self.starts - 1, "state": {"running": {}}}
        status = {
            "phase": "Running",
            "podIP": self.address,
            "conditions": [{"type": "Ready", "status": str(self.is_ready), "lastTransitionTime": now}],
            "containerStatuses": [container],
        }
        api(f"pods/{self.name}/status", "PATCH", {"status": status})
        self.reported = (self.is_ready, self.starts)


class IdlePod(Pod):
    def step(self, is_deleted):
        """Returns whether the pod is gone."""
        if is_deleted:
            self.delete()
            return True
        self.starts = 1
        self.is_ready = not any((STATE / "unready" / name).exists() for name in (self.name, self.container["image"]))
        self.report()
        return False


class RunningPod(Pod):
    def __init__(self, item):
        super().__init__(item)
        self.network = f"pod{self.number}"
        self.process, self.kill_at, self.start_due, self.sync_due = None, None, 0, 0
        net = self.network
        shell(
            f"ip netns add {net}; ip link add {net} type veth peer eth0 netns {net}; ip link set {net} master pods up;"
            f"ip -n {net} address add {self.address}/24 dev eth0; ip -n {net} link set lo up;"
            f"ip -n {net} link set eth0 up"
        )

    def volume(self, volume):
        """Brings a volume up to date, and returns its directory."""
        path, files = STATE / f"volumes/{self.metadata['uid']}-{volume['name']}", {}
        if claim := volume.get("persistentVolumeClaim"):
            path = STATE / "volumes" / api(f"persistentvolumeclaims/{claim['claimName']}")["metadata"]["uid"]
        elif source := volume.get("secret"):
            files = {
                key: base64.b64decode(text) for key, text in api(f"secrets/{source['secretName']}")["data"].items()
            }
        elif source := volume.get("configMap"):
            files = {key: text.encode() for key, text in api(f"configmaps/{source['name']}")["data"].items()}
        group = self.spec["securityContext"]["fsGroup"]
        if not path.exists():
            path.mkdir(parents=True)
            os.chown(path, 0, group)
            path.chmod(0o2775)
        for key, data in files.items():
            # A new inode, so that a subPath keeps the old content as it does in Kubernetes.
            if not (path / key).is_dir() and not ((path / key).exists() and (path / key).read_bytes() == data):
                (path / ".new").write_bytes(data)
                (path / ".new").chmod(source["defaultMode"] | 0o440)
                (path / ".new").rename(path / key)
        return path

    def mounts(self, expand):
        hosts = Path(f"/run/{self.network}.hosts")
        hosts.write_text(f"127.0.0.1 localhost\n{self.address} {self.name}\n")
        yield from [(STATE / "resolv.conf", "/etc/resolv.conf", "ro"), (hosts, "/etc/hosts", "ro")]
        volumes = {volume["name"]: self.volume(volume) for volume in self.spec["volumes"]}
        for mount in self.container["volumeMounts"]:
            source = volumes[mount["name"]] / expand(mount.get("subPathExpr", mount.get("subPath", "")))
            if not source.exists():
                source.mkdir()
                source.chmod(0o2775)
            yield source, mount["mountPath"], "ro" if mount.get("readOnly") else "rw"

    def start(self):
        fields = {"metadata.name": self.name, "metadata.namespace": "default", "status.podIP": self.address}
        environment = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin"}

        def expand(text):
            return re.sub(r"\$\((\w+)\)", lambda match: environment.get(match[1], match[0]), text)

        for entry in self.container["env"]:
            value = expand(entry["value"]) if "value" in entry else fields[entry["valueFrom"]["fieldRef"]["fieldPath"]]
            environment[entry["name"]] = value
        lower, command = image(self.container["image"])
        top = f"/run/{self.network}.{self.starts}"
        root = f"{top}/root"
        lines = [
            f"mkdir -p {top}/{{root,upper,work}}",
            f"mount -t overlay -o lowerdir={lower},upperdir={top}/upper,workdir={top}/work none {root}",
        ]
        for source, target, mode in self.mounts(expand):
            lines.append(f"mkdir -p {root}{target}" if source.is_dir() else f"install -D /dev/null {root}{target}")
            lines.append(f"mount --bind -o {mode} {source} {root}{target}")
        security = self.spec["securityContext"]
        lines += [
            f"mount -t proc proc {root}/proc; mount --bind /dev {root}/dev; mount -o remount,bind,ro {root}",
            f"hostname {self.name}",
            f"exec chroot {root} setpriv --reuid={security['runAsUser']} --regid={security['runAsGroup']}"
            f' --clear-groups --no-new-privs --bounding-set=-all "$@"',
        ]
        enter = ["nsenter", f"--net=/run/netns/{self.network}", "unshare", "-mupf", "bash", "-ec", "\n".join(lines)]
        with (STATE / f"{self.name}.log").open("a") as log:
            self.process = subprocess.Popen(
                [*enter, "-", *command], env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        kinds = ("startupProbe", "readinessProbe", "livenessProbe")
        self.startup, self.readiness, self.liveness = (Probe(self.container, kind, self.address) for kind in kinds)
        self.starts, self.start_due, self.kill_at = self.starts + 1, time.monotonic() + RESTART_SECONDS, None

    def stop(self):
        """Sends SIGTERM once, and SIGKILL after the grace period."""
        if self.kill_at is None:
            self.kill_at, number = time.monotonic() + self.spec["terminationGracePeriodSeconds"], signal.SIGTERM
        elif time.monotonic() > self.kill_at:
            number = signal.SIGKILL
        else:
            return
        subprocess.run(["pkill", f"-{number.value}", "-P", str(self.process.pid)], check=False)

    def probe(self):
        if not self.startup.has_passed:
            self.startup.run_if_due()
        else:
            self.readiness.run_if_due()
            self.liveness.run_if_due()
        self.is_ready = self.startup.has_passed and self.readiness.has_passed and not self.readiness.has_failed

    def step(self, is_deleted):
        """Returns whether the pod is gone."""
        is_running = self.process is not None and self.process.poll() is None
        self.is_ready = False
        if is_deleted and not is_running:
            shell(f"ip link delete {self.network}; ip netns delete {self.network}")
            self.delete()
            return True
        if not is_running:
            if time.monotonic() > self.start_due:
                self.start()
        elif is_deleted or self.startup.has_failed or self.liveness.has_failed:
            self.stop()
        else:
            self.probe()
            if time.monotonic() > self.sync_due:
                self.sync_due = time.monotonic() + VOLUME_SYNC_SECONDS
                for volume in self.spec["volumes"]:
                    self.volume(volume)
        self.report()
        return False


def dns_records(pods):
    for service in api("services")["items"]:
        spec, name = service["spec"], f"{service['metadata']['name']}.default.svc.cluster.local"
        for pod in pods:
            is_selected = "selector" in spec and spec["selector"].items() <= pod.metadata["labels"].items()
            if is_selected and (pod.is_ready or spec.get("publishNotReadyAddresses")):
                yield f"{pod.address} {name}" + (f" {pod.name}.{name}\n" if spec["clusterIP"] == "None" else "\n")


def main():
    pods, published, provisioned = {}, "", set()
    kind = IdlePod if os.environ.get("IDLE_PODS") == "1" else RunningPod
    dns = subprocess.Popen(
        "dnsmasq -k -C /dev/null --no-resolv --no-hosts -H /run/names -a 10.90.0.1 -z --user=root --pid-file"
        " --local=/#/".split()
    )
    while True:
        time.sleep(0.5)
        try:
            provision(provisioned)
            items = {item["metadata"]["uid"]: item for item in api("pods")["items"]}
            for uid, item in items.items():
                if "nodeName" in item["spec"] and uid not in pods:
                    pods[uid] = kind(item)
            if (records := "".join(dns_records(pods.values()))) != published:
                Path("/run/names").write_text(published := records)
                dns.send_signal(signal.SIGHUP)
            for uid, pod in list(pods.items()):
                if pod.step(is_deleted=uid not in items or "deletionTimestamp" in items[uid]["metadata"]):
                    del pods[uid]
        except (OSError, subprocess.SubprocessError) as error:
            print(error, flush=True)


main()
