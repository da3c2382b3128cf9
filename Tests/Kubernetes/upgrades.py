"""Where the scheduler puts the pods, and what the documented commands do to a release. upgrades.sh runs it."""

import json
import re
import shutil
import subprocess
import unittest

from cluster import REFERENCE, STATE, UPGRADE, add_host, choose, commands, eventually, pods, run, shell

ROLLOUT = "kubectl rollout status statefulset/swarmoracle"
FOUNDERS = [f"swarmoracle-{number}" for number in range(4)]


def without_waiting(script):
    return script.replace(ROLLOUT, "")


def nodes():
    return {name: pod for name, pod in pods().items() if "proxy" not in name}


def placement():
    """Returns the host of each pod, or None if the scheduler has found that no host fits it."""
    hosts = {}
    for name, pod in nodes().items():
        hosts[name] = pod["spec"].get("nodeName")
        reasons = [condition.get("message", "") for condition in pod["status"].get("conditions", [])]
        assert hosts[name] or any("anti-affinity" in reason for reason in reasons), f"{name}: {reasons}"
    return hosts


def applied():
    """Returns the StatefulSet's image and number of replicas."""
    spec = json.loads(run("kubectl get statefulset swarmoracle -o json"))["spec"]
    return spec["template"]["spec"]["containers"][0]["image"], spec["replicas"]


class ClusterCase(unittest.TestCase):
    def setUp(self):
        (STATE / "unready").mkdir()
        self.addCleanup(self.empty_cluster)
        add_host("control-plane", zone="control", is_tainted=True)
        self.hosts = 0

    def empty_cluster(self):
        run("helm uninstall swarmoracle --ignore-not-found")
        run("kubectl delete -f configs/containers/kubernetes.yaml --ignore-not-found")
        run("kubectl delete statefulsets,pods,persistentvolumeclaims,secrets,nodes --all")
        for name in ("plan", "unready"):
            shutil.rmtree(STATE / name, ignore_errors=True)

    def add_workers(self, count, zones=1):
        for _ in range(count):
            add_host(f"worker-{self.hosts}", zone=f"zone-{self.hosts % zones}")
            self.hosts += 1

    def install(self, *choices):
        plan, install = without_waiting(commands("Install")).split("\n", 1)
        run(plan)
        for line in choices:
            choose(line)
        run(install)

    def assert_placed(self, hosts, pending=0):
        """Waits until the pods run on that many hosts, one on each, and that many others fit nowhere."""

        def check():
            found = list(placement().values())
            self.assertEqual((len(found), found.count(None)), (hosts + pending, pending))
            return [host for host in found if host]

        found = eventually(check)
        self.assertEqual(len(set(found)), hosts, found)
        self.assertNotIn("control-plane", found)

    def assert_refused(self, script, words):
        before = run("kubectl get statefulset swarmoracle -o 'jsonpath={.spec}'")
        done = shell(script)
        self.assertNotEqual(done.returncode, 0, script)
        self.assertRegex(done.stderr, words)
        self.assertEqual(run("kubectl get statefulset swarmoracle -o 'jsonpath={.spec}'"), before)

    def set_ready(self, pod, is_ready):
        if is_ready:
            (STATE / "unready" / pod).unlink()
        else:
            (STATE / "unready" / pod).touch()
        run(f"kubectl wait --for=condition=Ready={is_ready} pod/{pod} --timeout 5m")


class Placement(ClusterCase):
    def check_that_the_fourth_pod_waits_for_a_fourth_host(self):
        self.assert_placed(3, pending=1)
        self.add_workers(1)
        self.assert_placed(4)

    def test_the_chart_puts_no_two_pods_on_a_host(self):
        self.add_workers(3)
        self.install()
        self.check_that_the_fourth_pod_waits_for_a_fourth_host()

    def test_the_manifest_puts_no_two_pods_on_a_host(self):
        self.add_workers(3)
        run(commands("A plain Kubernetes manifest", REFERENCE).split(ROLLOUT)[0])
        self.addCleanup(run, "kubectl delete configmap swarmoracle-proxy")
        self.check_that_the_fourth_pod_waits_for_a_fourth_host()
        run("kubectl rollout status deployment/swarmoracle-proxy")
        # No node runs that could issue the invitation.
        addition = commands("Add nodes to the manifest", REFERENCE).split("\n", 1)[1]
        run(f"echo invitation >plan/group.invitation; {addition}")
        entries = json.loads(run("kubectl get secret swarmoracle-founders -o json"))["data"]
        founders = {f"{pod}.{kind}" for pod in FOUNDERS for kind in ("tar", "key")}
        self.assertEqual(set(entries), founders | {"group.invitation", "group.key"})

    def test_further_pods_wait_for_hosts_and_can_be_withdrawn(self):
        self.add_workers(4)
        self.install()
        run(ROLLOUT)
        run(without_waiting(commands("Add nodes")))
        self.assert_placed(4, pending=2)
        run(commands("Add nodes").replace("replicas: 6", "replicas: 4"))
        self.assert_placed(4)

    def test_a_zone_of_tainted_hosts_blocks_no_pod(self):
        self.add_workers(6, zones=2)
        self.install("spreading: {zones: DoNotSchedule}")
        self.assert_placed(4)
        zones = sorted(int(host.removeprefix("worker-")) % 2 for host in placement().values())
        self.assertEqual(zones, [0, 0, 1, 1])

    def test_a_test_cluster_runs_on_one_host(self):
        self.add_workers(1)
        self.install("spreading: {hosts: ScheduleAnyway}")
        run(ROLLOUT)
        self.assertEqual(placement(), dict.fromkeys(FOUNDERS, "worker-0"))

    def test_pods_that_share_a_host_are_moved_apart_before_a_rollout(self):
        self.add_workers(3)
        self.install("spreading: {hosts: ScheduleAnyway}")
        run(f"{ROLLOUT}; sed -i /^spreading/d plan/values.yaml")
        self.assert_refused(UPGRADE, "share the host")
        self.add_workers(1)
        run(re.search("'(kubectl delete pod .*?)'", shell(UPGRADE).stderr)[1])
        self.assert_placed(4)
        run(f"kubectl wait --for=condition=Ready pods --all --timeout 5m; {UPGRADE}; {ROLLOUT}")
        self.assert_placed(4)


class Upgrades(ClusterCase):
    def setUp(self):
        super().setUp()
        self.add_workers(6)

    def time_out(self, script):
        """Runs a script as if its Helm command had waited for the pods in vain."""
        done = shell(re.sub("(helm upgrade .*)", r"\1 --wait --timeout 2s", without_waiting(script)))
        self.assertNotEqual(done.returncode, 0)
        self.assertEqual(json.loads(run("helm status swarmoracle -o json"))["info"]["status"], "failed")

    def certificate(self):
        return run("kubectl get secret swarmoracle-tls -o 'jsonpath={.data.tls\\.crt}'")

    def test_no_command_reverts_an_upgrade_that_timed_out(self):
        self.install()
        run(ROLLOUT)
        first = self.certificate()
        (STATE / "unready/NEW_IMAGE").touch()
        self.time_out(commands("Upgrade"))
        self.time_out(commands("Add nodes"))
        run(commands("Renew the certificate"))
        self.assertEqual(applied(), ("NEW_IMAGE", 6))
        renewed = self.certificate()
        self.assertNotEqual(renewed, first)
        # The pods of the failed rollout are the highest, so another image can replace theirs.
        run(commands("Upgrade").replace("NEW_IMAGE", "FIXED_IMAGE"))
        self.assertEqual((*applied(), self.certificate()), ("FIXED_IMAGE", 6, renewed))
        self.assert_placed(6)

    def test_an_upgrade_continues_after_helm_was_killed(self):
        self.install()
        run(ROLLOUT)
        (STATE / "unready/NEW_IMAGE").touch()
        script = without_waiting(commands("Upgrade")).replace(UPGRADE, f"exec {UPGRADE} --wait")
        with subprocess.Popen(["bash", "-ec", script], cwd=STATE) as helm:
            eventually(lambda: self.assertEqual(applied(), ("NEW_IMAGE", 4)))
            helm.kill()
        self.assert_refused(UPGRADE, "in progress")
        run(commands("If Helm was interrupted", REFERENCE))
        run(commands("Renew the certificate"))
        self.assertEqual(applied(), ("NEW_IMAGE", 4))

    def test_values_that_were_set_on_the_command_line_move_into_the_files(self):
        run("swarmoracle cluster plan --helm swarmoracle; rm plan/values.yaml")
        chart = "swarmoracle configs/helm/swarmoracle"
        run(f"helm install {chart} -f plan/values.json --set image=IMAGE --set podAnnotations.team=a; {ROLLOUT}")
        (STATE / "unready/NEW_IMAGE").touch()
        self.time_out(f"helm upgrade {chart} --reset-then-reuse-values --set image=NEW_IMAGE --set replicas=5")
        self.assert_refused(commands("Renew the certificate"), "values.yaml")
        before = run("kubectl get statefulset swarmoracle -o 'jsonpath={.spec}'")
        run(commands("Releases that were installed with `--set`", REFERENCE))
        run(commands("Renew the certificate"))
        self.assertEqual(applied(), ("NEW_IMAGE", 5))
        self.assertEqual(run("kubectl get statefulset swarmoracle -o 'jsonpath={.spec}'"), before)

    def test_harmful_changes_are_refused(self):
        self.install()
        run(commands("Add nodes"))
        with self.subTest("stopping a member"):
            self.assert_refused(f"{UPGRADE} --set replicas=4", "member drain swarmoracle-4")
            # No node answers, so the drain fails.
            self.assert_refused(commands("Remove nodes"), ".")
            run("kubectl get pvc data-swarmoracle-5; grep -x 'replicas: 6' plan/values.yaml")
        with self.subTest("the values of another plan"):
            run("swarmoracle cluster plan --helm swarmoracle --dir plan/other")
            self.assert_refused(UPGRADE.replace("plan/values.json", "plan/other/values.json"), "another plan")
        with self.subTest("a rollout while a pod is down"):
            self.set_ready("swarmoracle-1", False)
            self.assert_refused(f"{UPGRADE} --set image=NEW_IMAGE", "while swarmoracle-1 is not ready")
            run(commands("Renew the certificate"))
            run(f"{UPGRADE} --set image=NEW_IMAGE --set skipPodChecks=true")
            self.assertEqual(applied(), ("NEW_IMAGE", 6))


if __name__ == "__main__":
    unittest.main()
