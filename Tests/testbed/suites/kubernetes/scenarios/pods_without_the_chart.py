"""The guide's "Pods" and "Other data stores": restricted pods with read-only Secrets, a stateless application, and the sidecar."""

import json
import tempfile
from pathlib import Path

import yaml
from testbed.clients.kubernetes import manifest
from testbed.clusters.kubernetes.images import REGISTRY
from testbed.paths import DEPLOY
from testbed.support import programs
from testbed.support.claims import prove, wait_for

NAMESPACE = "pods"
# The image's /etc/passwd does not know it.
USER = 12345
STORE = "nc -ll -p 6379 -e cat & until netstat -ltn | grep -q 6379; do :; done; nc 127.0.0.1 6379 -e true || echo closed; wait"


def sidecar():
    page = (DEPLOY / "guide/integrations/kubernetes.md").read_text()
    return yaml.safe_load(page.partition("## Other data stores")[2].split("```")[1].removeprefix("yaml"))


class Pods:
    def __init__(self, testbed):
        self.testbed, self.directory = testbed, Path(tempfile.mkdtemp(dir=testbed.directory))
        self.pki, self.controllers = self.directory / "pki", [f"{testbed.witness.address}:7420"]
        programs.run("faketime", "-f", "-300d", "holdfast", "pki", "init", "--cluster", "acme", "--dir", self.pki)
        programs.run("holdfast", "pki", "enable-renewal", "--dir", self.pki)
        for name, text in {**self.issue("operator", "ada"), "config.yaml": json.dumps({"controllers": self.controllers})}.items():
            (self.directory / name).write_text(text)

    def issue(self, role, *names, age=0):
        command = ["holdfast", "pki", "issue", role, *names, "--dir", self.pki, "--output", "json"]
        issued = json.loads(programs.run("faketime", "-f", f"-{age}d", *command))
        files = {f"{role}.crt": issued["certificate"], f"{role}.key": issued["key"], "ca.crt": self.pki / "ca.crt"}
        return {name: Path(file).read_text() for name, file in files.items()}

    def holdfast(self, *words):
        return programs.run("holdfast", *words, "--config", self.directory / "config.yaml")

    def start(self, cluster, name, pod, files):
        pod["volumes"].append({"name": "holdfast-state", "emptyDir": {}})
        secret = manifest("Secret", pod["volumes"][0]["secret"]["secretName"], stringData=files)
        cluster.apply(NAMESPACE, secret, manifest("Pod", name, {"name": name}, spec=pod))

    def start_restricted(self, cluster, role, settings, files, name=None):
        """The program is PID 1."""
        volumes, mounts = sidecar()["volumes"], sidecar()["initContainers"][0]["volumeMounts"]
        volumes[0]["secret"] = {"secretName": name or role, "defaultMode": 0o440}
        mounts[1]["mountPath"] = f"/var/lib/holdfast/{role}"
        rights = {"runAsUser": USER, "readOnlyRootFilesystem": True, "capabilities": {"drop": ["ALL"]}}
        container = {"name": role, "image": f"{REGISTRY}/holdfast-{role}:1", "command": [f"holdfast-{role}"],
                     "securityContext": rights, "volumeMounts": mounts,
                     "readinessProbe": {"httpGet": {"path": "/ready", "port": 7422}, "periodSeconds": 1, "timeoutSeconds": 10}}
        pod = {"containers": [container], "volumes": volumes, "securityContext": {"fsGroup": USER}}
        text = json.dumps({**settings, "status_listen": "0.0.0.0:7422"})
        self.start(cluster, name or role, pod, {**files, f"{role}.yaml": text})

    def apply(self, application):
        file = self.directory / f"{application}.yaml"
        file.write_text(json.dumps({
            "version": 1, "application": application, "detection": {"lease": {"ttl": "15s"}},
            "regions": {one.name: {"role": role, "endpoints": {"api": f"{one.address}:6443"}}
                        for one, role in zip(self.testbed.clusters, ("active", "standby", "witness"))},
            "checks": {"api": {"uses": "tcp", "with": {"address": "{{region.endpoints.api}}"},
                               "critical": True, "from": ["local", "vantage"]}},
            "scenarios": {"region-failure": {"when": {"region": "active", "verdict": ["failed", "unreachable"]},
                                             "mode": "automatic", "runbook": [{"id": "activate", "uses": "activate"}]}},
            "communications": {"channels": {"log": {"uses": "log"}}}}))
        self.holdfast("plan", "apply", file, "--reason", "first plan")


def status(cluster, pod):
    return cluster.get("Pod", pod, NAMESPACE)["status"].get("containerStatuses", [{}])[0]


def log(cluster, pod):
    return cluster.kubectl("-n", NAMESPACE, "logs", pod, "-c", pod)


def shell(cluster, pod, line):
    return cluster.kubectl("-n", NAMESPACE, "exec", pod, "-c", pod, "--", "sh", "-c", f"{line} 2>&1 || true").strip()


def is_open(cluster):
    return shell(cluster, "store", "nc 127.0.0.1 6379 -e true && echo open") == "open"


def is_active(cluster):
    return shell(cluster, "agent", "wget -qO- http://127.0.0.1:7422/active") == "active"


def restricted_pods_get_ready_without_a_plan(pods):
    witness = pods.testbed.witness
    for cluster in pods.testbed.clusters:
        cluster.add_namespace(NAMESPACE)
        settings = {"controllers": pods.controllers, "fences": {"web": {"kind": "stateless"}}}
        pods.start_restricted(cluster, "agent", settings, pods.issue("agent", cluster.name, cluster.name, age=200))
    pods.start_restricted(witness, "agent", settings, pods.issue("agent", "witness", "second"), "second")
    issuer = {name: (pods.pki / name).read_text() for name in ("issuer.crt", "issuer.key")}
    pods.start_restricted(witness, "controller", {"region": "witness"}, {**issuer, **pods.issue("controller", "c1", age=200)})
    witness.apply(NAMESPACE, manifest("Service", "controller", spec={
        "type": "LoadBalancer", "selector": {"name": "controller"}, "ports": [{"port": 7420}], "publishNotReadyAddresses": True}))
    for cluster, role in [(witness, "controller"), *((one, "agent") for one in pods.testbed.clusters)]:
        wait_for(f"the {role} in {cluster.name}", lambda cluster=cluster, role=role: status(cluster, role).get("ready"))
        findings = shell(cluster, role, f"holdfast-{role} --check")
        assert findings.startswith("ok") and "error" not in findings and "root" not in findings, findings


def old_certificates_are_renewed_beside_read_only_secrets(pods):
    for role in ("controller", "agent"):
        wait_for(f"the {role}'s renewal", lambda role=role: "certificates reloaded" in log(pods.testbed.witness, role))
        assert "certificate renewed" in log(pods.testbed.witness, role)


def a_changed_secret_is_loaded_without_a_signal(pods):
    witness = pods.testbed.witness
    for role, names in {"controller": ["c1"], "agent": ["witness", "witness"]}.items():
        before = log(witness, role).count("certificates reloaded")
        witness.patch("Secret", role, NAMESPACE, {"stringData": pods.issue(role, *names, "--renew")})
        # The kubelet refreshes the volumes of a changed pod at once.
        witness.kubectl("-n", NAMESPACE, "annotate", "pod", role, "secret=changed")
        wait_for(f"the {role}'s reload", lambda role=role, before=before: log(witness, role).count("certificates reloaded") > before)


def the_sidecar_closes_the_port_before_the_store_starts(pods):
    settings = json.dumps({"controllers": pods.controllers, "fences": {"shop": {"ports": [6379]}}})
    store = {"name": "store", "image": f"{REGISTRY}/busybox:1", "command": ["sh", "-c", STORE]}
    for cluster in (pods.testbed.east, pods.testbed.west):
        files = {**pods.issue("agent", cluster.name, f"{cluster.name}-store"), "store.yaml": settings}
        pods.start(cluster, "store", {**sidecar(), "containers": [store]}, files)
        wait_for("a closed port", lambda one=cluster: status(one, "store").get("ready") and "closed" in log(one, "store"))
        wait_for("the sidecar", lambda one=cluster: shell(one, "store", "wget -qO- http://127.0.0.1:7422/ready") == "ok")
    pods.apply("shop")
    wait_for("the active region's port", lambda: is_open(pods.testbed.east))
    assert not is_open(pods.testbed.west)


def agents_stop_as_pid_1_and_get_ready_in_either_region(pods):
    pods.apply("web")
    for cluster in (pods.testbed.east, pods.testbed.west):
        shell(cluster, "agent", "(sleep 1; kill 1) >/dev/null 2>&1 & true")
        wait_for("the restart", lambda one=cluster: (now := status(one, "agent"))["restartCount"] and now["ready"])
        assert status(cluster, "agent")["lastState"]["terminated"]["exitCode"] == 0
        assert is_active(cluster) == (cluster is pods.testbed.east)


def both_applications_leave_a_cluster_that_is_cut_off(pods):
    east, west = pods.testbed.east, pods.testbed.west
    for application in ("shop", "web"):
        line = f"holdfast ready {application} --config {pods.directory}/config.yaml >/dev/null && echo ready || true"
        wait_for(f"{application} to be ready", lambda line=line: pods.testbed.shell(line))
    east.cut()
    wait_for("the failovers", lambda: is_open(west) and is_active(west))
    assert not is_open(east) and not is_active(east)
    assert status(east, "agent")["ready"]


def run(testbed):
    testbed.load_holdfast()
    prove(Pods(testbed), [
        restricted_pods_get_ready_without_a_plan,
        old_certificates_are_renewed_beside_read_only_secrets,
        a_changed_secret_is_loaded_without_a_signal,
        the_sidecar_closes_the_port_before_the_store_starts,
        agents_stop_as_pid_1_and_get_ready_in_either_region,
        both_applications_leave_a_cluster_that_is_cut_off,
    ])
