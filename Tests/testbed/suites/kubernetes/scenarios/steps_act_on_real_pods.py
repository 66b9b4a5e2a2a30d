"""The steps on pods that really run: from a workstation, and from a pod with its service account."""

import json
import secrets

from testbed.clients.kubernetes import manifest
from testbed.clusters.kubernetes import images
from testbed.clusters.kubernetes.workloads import container
from testbed.suites.kubernetes.sites import Site, step
from testbed.support.claims import prove, wait_for


def logs(site, label):
    """What each pod with this label has printed, except those that are terminating."""
    pods = [pod["metadata"] for pod in site.items("Pod")]
    return [site.get("Pod", f"{pod['name']}/log").strip() for pod in pods
            if label in pod.get("labels", {}) and "deletionTimestamp" not in pod]


def a_standalone_run_replaces_a_crashing_release(site):
    site.deploy("busybox", replicas=0, script="echo good; sleep 9999")
    site.deploy("busybox", script="exit 1")
    site.add_autoscaler()
    site.add_cronjob("busybox", "echo warm")
    site.checks["pods"] = {"uses": "kubernetes", "with": {"service": "web"}}
    site.allow(step("rollback", "web"), step("scale", "web", at_least=3), step("restart", "web"), step("run", "job"),
               step("patch", "resume"))
    wait_for("the check to fail", lambda: "0 of 1 replicas are available" in site.ready())
    site.run("holdfast", "run", "shop.yaml", "go")
    wait_for("three good pods", lambda: logs(site, "app") == ["good"] * 3)
    assert logs(site, "job-name") == ["warm"] and not site.get("CronJob", "job")["spec"]["suspend"]


def a_hung_api_server_could_not_be_asked(site):
    with site.cluster.hung("kube-apiserver"):
        site.ready(status=1, says="could not ask")
    assert "does not pass" not in site.ready(says="no earlier release", status=1)


def a_pod_uses_its_service_account(site):
    config = {"controllers": ["127.0.0.1:1"], "services": {"web": {"kubernetes": {"namespace": site.namespace, "deployment": "web"}}}}
    script = f"echo '{json.dumps(config)}' >/tmp/agent.yaml; holdfast-agent service scale web --to 0 --config /tmp/agent.yaml"
    site.cluster.apply(site.namespace, manifest("Pod", "agent", {"agent": "yes"}, spec={
        "serviceAccountName": "agent", "restartPolicy": "Never", "securityContext": {"runAsUser": 7420},
        "containers": [container("agent", "holdfast-agent", script)]}))
    wait_for("the step", lambda: site.get("Pod", "agent")["status"]["phase"] in ("Succeeded", "Failed"))
    assert "it had 3" in logs(site, "agent")[0] and not logs(site, "app"), logs(site, "agent")


def run(testbed):
    testbed.east.load(images.holdfast(testbed.images, testbed.binaries, "agent"))
    prove(Site(testbed.east, f"steps-{secrets.token_hex(3)}", testbed.directory),
          [a_standalone_run_replaces_a_crashing_release, a_hung_api_server_could_not_be_asked, a_pod_uses_its_service_account])
