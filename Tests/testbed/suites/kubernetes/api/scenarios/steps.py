"""The steps, the check and `ready`, under the printed Role. The claims mostly wait, so they run side by side."""

import base64
import json
import socket
import traceback
from concurrent.futures import ThreadPoolExecutor

from testbed.clients.kubernetes import manifest
from testbed.suites.kubernetes.api.relay import Relay, deliver, lose_response
from testbed.suites.kubernetes.sites import Site, step
from testbed.support import programs
from testbed.support.claims import prove, wait_for

SCALE, RESTART, ROLLBACK = step("scale", "web", to=2), step("restart", "web"), step("rollback", "web")
RUN, RESUME = step("run", "job"), step("patch", "resume")
STEPS = [SCALE, RESTART, ROLLBACK, RUN, RESUME]
EXEC_VERSION = "client.authentication.k8s.io/v1beta1"
CHECK = {"uses": "kubernetes", "with": {"service": "web"}}


def prepare(site, manager="testbed"):
    """Without pods, no status changes between a read and its patch."""
    for image in ("first", "second"):
        site.deploy(image, replicas=0, manager=manager)
    site.add_cronjob(manager=manager)
    site.allow(*STEPS)


def a_hung_server_could_not_be_asked(site):
    # As with a stopped process, the kernel accepts connections and nothing answers.
    with socket.create_server(("127.0.0.1", 0)) as hung:
        site.connect({"server": f"https://127.0.0.1:{hung.getsockname()[1]}"}, {"token": site.token})
        site.checks["pods"] = CHECK
        site.plan(SCALE)
        assert "would fail now in east: could not ask" in site.ready(status=1, says="does not pass in east: could not ask")
    site.as_step("scale web --to 1 --inspect", status=3, says="could not ask")
    site.manually("scale web --to 1", status=1, says="could not ask")


def scaling_sets_the_autoscaler_and_waits_for_pods(site):
    site.deploy(replicas=0)
    site.add_autoscaler(target="other")
    site.allow(SCALE)
    site.as_step("scale web --to 3", status=1, says="scales another workload")
    site.add_autoscaler()
    site.as_step("scale web --at-least 3 --inspect", status=1, says="not done")
    site.as_step("scale web --at-least 3", says="it had 0 (min 1, max 2)")
    assert site.get()["status"]["availableReplicas"] == 3
    site.as_step("scale web --at-least 3 --inspect")
    site.as_step("scale web --at-least 1", says="3 of 3 replicas are available; it had 3 (min 3, max 3)")
    site.as_step("scale web --to 0")
    assert not site.items("Pod")
    site.as_step("restart web", status=1, says="holdfast plan rbac")


def a_statefulset_is_scaled_and_restarted(site):
    site.services["web"] = {"statefulset": "web"}
    site.deploy(kind="StatefulSet")
    site.allow(SCALE, RESTART)
    site.manually("scale web --to 2")
    before = {pod["metadata"]["uid"] for pod in site.items("Pod")}
    site.manually("restart web")
    assert len({pod["metadata"]["uid"] for pod in site.items("Pod")} - before) == 2
    site.cluster.patch("StatefulSet", "web", site.namespace, {"spec": {"updateStrategy": {"rollingUpdate": {"partition": 1}}}})
    site.manually("restart web", status=1, says="would not replace all its pods")


def a_rollback_never_restores_the_bad_release(site):
    site.deploy("first")
    site.deploy("second")
    good = site.get()["spec"]["template"]
    site.deploy("third", nodeSelector={"added": "later"})
    site.allow(RESTART, ROLLBACK)
    site.as_step("restart web")
    site.as_step("rollback web", says="::output version=2 ::output left=4")
    assert site.get()["spec"]["template"] == good
    site.as_step("restart web", step="another")
    site.as_step("rollback web", attempt=2, says="left=4")
    site.as_step("rollback web --inspect", says="left=4")
    assert site.image() == "second"
    site.as_step("rollback web", execution="shop-2")
    assert site.image() == "first"
    site.manually("rollback web", status=1, says="no earlier release")
    site.manually("rollback web --version 99", status=1, says="no revision 99")
    site.deploy("second")
    site.as_step("rollback web", execution="shop-2", status=1, says="rolled forward again")
    site.as_step("restart web", execution="shop-3")
    reverted = {"metadata": {"annotations": {"holdfast/restarted-by": None}}}
    site.cluster.patch("Deployment", "web", site.namespace, {"spec": {"template": reverted}})
    site.as_step("restart web", execution="shop-3", attempt=2, status=1, says="was reverted")


def a_stuck_rollout_fails_and_can_be_rolled_back(site):
    site.deploy()
    site.deploy("broken")
    site.allow(RESTART, ROLLBACK)
    site.cluster.patch("Deployment", "web", site.namespace, {"spec": {"progressDeadlineSeconds": 1}})
    site.as_step("restart web", status=1, says="exceeded its progress deadline")
    site.as_step("restart web --inspect", status=1, says="not done")
    site.cluster.patch("Deployment", "web", site.namespace, {"spec": {"progressDeadlineSeconds": 600}})
    site.as_step("rollback web")
    assert site.image() == "first"


def only_a_failed_job_runs_again(site):
    site.add_cronjob("broken")
    site.allow(RUN)
    long = "Warm_Up." + "x" * 55
    site.as_step("run job", step=long, status=1, says="kubectl logs")
    site.add_cronjob()
    for attempt in (2, 3):
        site.as_step("run job", step=long, attempt=attempt, says="has succeeded")
    assert len(site.items("Job")) == 2
    site.as_step("run job --inspect", step=long, attempt=3, started_at="2030-01-01T00:00:00Z", status=1, says="not done")


def a_lost_response_repeats_nothing(site):
    prepare(site)
    relay = Relay(site)
    for line in ("rollback web", "restart web", "patch resume", "scale web --to 1", "run job"):
        site.as_step(f"{line} --inspect", status=1, says="not done")
        relay.faults = [lose_response] * 2
        site.as_step(line)
        site.as_step(f"{line} --inspect")
    assert (site.image(), len(site.items("ReplicaSet")), len(site.items("Job"))) == ("first", 3, 1)


def steps_retry_through_a_server_restart(site):
    prepare(site)
    relay = Relay(site)

    def restart(send):
        relay.refusals = [403, 401]
        return send()

    relay.refusals, relay.faults = [503, 403], [restart]
    site.as_step("restart web", says="status 503")
    relay.faults = [lambda send: lose_response(lambda: restart(send))]
    site.manually("patch resume", status=1, says="may have been applied")


def scaling_yields_to_a_later_change(site):
    prepare(site)

    def overrule(send):
        response = send()
        site.deploy("second", replicas=2)
        return response

    Relay(site).faults = [overrule]
    site.as_step("scale web --to 1", status=1, says="was reset to 2 replicas")
    assert site.get()["spec"]["replicas"] == 2


def a_late_copy_is_refused(site):
    prepare(site)
    relay, late = Relay(site), []
    for line in ("run job", "rollback web", "restart web", "patch resume", "scale web --to 1"):
        relay.faults = [deliver, late.append] if line == "run job" else [late.append]
        site.as_step(line)
    site.as_step("scale web --to 0", epoch=3)
    assert [send()[0] for send in late] == [409] * 5


def an_older_epoch_is_refused(site):
    site.add_autoscaler()
    prepare(site)
    relay = Relay(site)
    site.as_step("scale web --to 0", epoch=10)
    site.as_step("scale web --to 1", epoch=9, status=1, says="older epoch 9")
    site.as_step("restart web", epoch=10, execution="shop-2")
    site.manually("restart web")

    def overtake(send):
        site.cluster.patch("CronJob", "job", site.namespace, {"metadata": {"annotations": {"holdfast/epoch": "10"}}})
        return send()

    relay.faults = [overtake]
    for line in ("patch resume", "run job", "restart web", "rollback web"):
        site.as_step(line, epoch=9, status=1, says="older epoch 9")
    assert site.get("CronJob", "job")["spec"]["suspend"] and site.image() == "second" and not site.items("Job")
    site.as_step("restart web", application="blog", execution="blog-1", epoch=1)


def a_standalone_run_undoes_its_steps(site):
    prepare(site)
    data = {"text": "007", "flag": "true", "lines": "é\n\"😀\"", "empty": ""}
    site.cluster.apply(site.namespace, manifest("ConfigMap", "mode", data={"old": "x"}))
    site.services["mode"] = {"object": {"api_version": "v1", "resource": "configmaps", "name": "mode"},
                             "patch": {"data": data | {"old": None}}}
    site.add_cronjob("broken")
    site.allow(ROLLBACK | {"outputs": ["left"], "compensate": step("rollback", "web", version="{{steps.s0.outputs.left}}")},
               SCALE | {"compensate": step("scale", "web", to=0)}, RESUME | {"compensate": step("patch", "pause")},
               step("patch", "mode"), RUN | {"on_failure": "compensate"})
    site.run("holdfast", "run", "shop.yaml", "go", status=1, says="the Job failed")
    assert site.get("ConfigMap", "mode")["data"] == data
    assert (site.image(), site.get()["spec"]["replicas"], site.get("CronJob", "job")["spec"]["suspend"]) == ("second", 0, True)


def ready_changes_nothing_and_warns_of_gitops(site):
    prepare(site, manager="kustomize-controller")
    site.checks = {"idle": CHECK, "few": CHECK | {"with": {"service": "web", "at_least": 2}}}
    site.plan(*STEPS)
    notes = site.ready(says="check few does not pass in east: 0 of 0 replicas are available; needed: 2")
    assert all(f"Flux owns spec.{field}" in notes for field in ("replicas", "template", "suspend")), notes
    assert "check idle" not in notes
    assert "holdfast/" not in json.dumps([site.get(), site.get("CronJob", "job"), site.items("Job")]) and not site.items("Pod")
    site.deploy("second", replicas=None, manager="kustomize-controller")
    site.add_autoscaler(manager="argocd-controller")
    site.allow(SCALE)
    assert "Flux" not in site.ready(says="Argo CD owns spec.minReplicas")


def ready_finds_missing_rights_typos_and_dead_webhooks(site):
    site.cluster.apply("", manifest("ValidatingWebhookConfiguration", site.namespace, webhooks=[{
        "name": "dead.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
        "clientConfig": {"service": {"namespace": site.namespace, "name": "gone"}},
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": site.namespace}},
        "rules": [{"apiGroups": ["batch"], "apiVersions": ["v1"], "resources": ["jobs"], "operations": ["CREATE"]}]}]))
    site.deploy()
    site.add_cronjob()
    site.services["resume"]["patch"] = {"spec": {"suspended": False}}
    site.services["typo"] = {"deployment": "wbe"}
    allowed = [SCALE, RUN, RESUME, step("scale", "typo", to=1)]
    site.allow(*allowed)
    site.plan(*allowed, RESTART)
    found = wait_for("the webhook", lambda: "failed calling webhook" in (text := site.ready(status=1)) and text)
    for reason in ('unknown field "spec.suspended"', "holdfast plan rbac", f"wbe in namespace {site.namespace} does not exist"):
        assert reason in found, found


def plugin(command, *args, **keys):
    return {"exec": {"apiVersion": EXEC_VERSION, "command": command, "args": args or None, "env": None} | keys}


def credential(**status):
    return json.dumps({"apiVersion": EXEC_VERSION, "kind": "ExecCredential", "status": status})


def exec_plugins_run_once_for_each_credential(site):
    site.deploy(replicas=0)
    site.allow(SCALE)
    cluster = {"server": site.cluster.url, "certificate-authority": str(site.cluster.authority)}
    script, runs, good = site.directory / "log in", site.directory / "runs", credential(token=site.token)
    script.write_text('#!/bin/sh\necho a warning >&2; [ ! -s "$RUNS" ] || shift; echo "$KUBERNETES_EXEC_INFO" >>"$RUNS"; echo "$1"')
    script.chmod(0o755)
    for first, count in [(credential(token=site.token, expirationTimestamp="9999-01-01T00:00:00Z"), 1),
                         (credential(token=site.token, expirationTimestamp="1970-01-02T00:00:00Z"), 2), (credential(token="revoked"), 2)]:
        runs.write_text("")
        site.connect(cluster, plugin("./log in", first, good, env=[{"name": "RUNS", "value": str(runs)}], provideClusterInfo=True))
        site.manually("scale web --to 0")
        specs = [json.loads(line)["spec"] for line in runs.read_text().splitlines()]
        assert [(one["interactive"], one["cluster"]["server"]) for one in specs] == [(False, site.cluster.url)] * count, specs
    for user, error in [
        (plugin("missing-plugin", installHint="Install it\nwith gcloud"), "Install it with gcloud"),
        (plugin("sh", "-c", 'echo "$0"; echo "$0" >&2; echo the login has expired >&2; exit 3', good), "the login has expired"),
        (plugin("echo", site.token), "printed no ExecCredential"),
        (plugin("echo", credential()), "neither a token"),
        (plugin("echo", credential(token="revoked")), "refuses the credentials"),
        (plugin("echo", good, interactiveMode="Always"), "no terminal"),
    ]:
        site.connect(cluster, user)
        site.manually("scale web --to 0", status=1, says=error)
    site.connect(cluster, plugin("echo", good))
    site.kubeconfig.chmod(0o666)
    site.manually("scale web --to 0", status=1, says="chmod o-w")


def kubeconfigs_work_or_say_why_not(site):
    site.deploy(replicas=0)
    site.allow(SCALE)
    key, certificate = site.directory / "user.key", site.directory / "user.crt"
    programs.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate,
                 "-subj", f"/CN=system:serviceaccount:{site.namespace}:agent", "-addext", "basicConstraints=CA:FALSE",
                 "-CA", site.cluster.authority, "-CAkey", site.cluster.directory / "ca.key")
    (site.directory / "token").write_text(site.token + "\n")
    files, token = {"client-certificate": certificate, "client-key": key}, {"tokenFile": "token"}
    for cluster, user, error in [
        ({}, {name: file.name for name, file in files.items()}, ""),
        ({}, {f"{name}-data": base64.b64encode(file.read_bytes()).decode() for name, file in files.items()}, ""),
        ({}, plugin("echo", credential(clientCertificateData=certificate.read_text(), clientKeyData=key.read_text())), ""),
        ({}, {"token": "expired"}, "refuses the credentials"),
        ({"tls-server-name": "other.example.com"}, token, "could not ask"),
        ({"certificate-authority": None}, token, "could not ask"),
        ({"insecure-skip-tls-verify": True}, token, "set certificate-authority"),
        ({"tls-server-name": "kubernetes.default.svc"}, token, ""),
    ]:
        site.connect({"server": site.cluster.url + "/", "certificate-authority": str(site.cluster.authority)} | cluster, user)
        site.manually("scale web --to 0", status=1 if error else 0, says=error)
    programs.run("kubectl", "--kubeconfig", site.kubeconfig, "config", "set-context", "other")
    for keys, error in [({}, "several contexts"), ({"context": "tset"}, "no context tset"),
                        ({"context": "test", "kubeconfig": "~/kubeconfig"}, ""), ({"kubeconfig": None}, "not a Kubernetes pod"),
                        ({"namespace": "a/b"}, "services.web.kubernetes.namespace"), ({"cronjob": "job"}, "write one of"),
                        ({"patch": [1]}, "write a merge patch"), ({"patch": {"metadata": {"annotations": None}}}, "individual")]:
        site.services["web"] = {"deployment": "web"} | keys
        site.manually("scale web --to 0", status=1 if error else 0, says=error)


CLAIMS = [
    a_hung_server_could_not_be_asked, scaling_sets_the_autoscaler_and_waits_for_pods, a_statefulset_is_scaled_and_restarted,
    a_rollback_never_restores_the_bad_release, a_stuck_rollout_fails_and_can_be_rolled_back, only_a_failed_job_runs_again,
    a_lost_response_repeats_nothing, a_late_copy_is_refused, an_older_epoch_is_refused, a_standalone_run_undoes_its_steps,
    ready_changes_nothing_and_warns_of_gitops, ready_finds_missing_rights_typos_and_dead_webhooks, kubeconfigs_work_or_say_why_not,
    steps_retry_through_a_server_restart, scaling_yields_to_a_later_change, exec_plugins_run_once_for_each_credential]


def run(case):
    with ThreadPoolExecutor(6) as pool:
        results = [pool.submit(prove, Site(case.cluster, f"steps-{number}", case.directory), [claim])
                   for number, claim in enumerate(CLAIMS)]
    if errors := [error for result in results if (error := result.exception())]:
        raise programs.Failure("".join(line for error in errors for line in traceback.format_exception(error, limit=-4)))
