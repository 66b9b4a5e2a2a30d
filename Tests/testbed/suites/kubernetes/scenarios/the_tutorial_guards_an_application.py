"""Types the tutorial's commands on three clusters, then disturbs, upgrades, moves and uninstalls under write load.

On kept clusters, the first story starts over. Those before the partition can be repeated in any order.
"""

import json
import re
import time
from contextlib import contextmanager, suppress

from testbed.suites.kubernetes import guide
from testbed.support.claims import prove, wait_for
from testbed.support.programs import Failure
from testbed.support.tutorial import Page

# In seconds: the plan's lease and fence timeout. A fence that is no longer renewed has closed by then.
LEASE = 15 + 2
CONTROLLER = "holdfast-controller-0"
PAGE = Page("kubernetes.md")


def type_in(testbed, *lines):
    return "".join(testbed.shell(guide.runnable(line)) for line in lines)


def type_and_compare(testbed, line):
    output = type_in(testbed, f"exec 2>&1; {line}")
    # On kept clusters, this may not be the first execution.
    PAGE.expect_output(line, re.sub(r"\bshop-\d+\b", "shop-1", output))


def error(testbed, line):
    """Empty if the command succeeds."""
    try:
        type_in(testbed, line)
    except Failure as failure:
        return str(failure).partition(" failed: ")[2] or str(failure)
    return ""


def eventually(testbed, line):
    """Returns the output of the first attempt that succeeds."""
    def outputs():
        with suppress(Failure):
            return [type_in(testbed, line)]

    try:
        return wait_for(line, outputs, pause=2)[0]
    except Failure as failure:
        raise Failure(f"{failure}:\n{testbed.shell(f'({line}) 2>&1 || true')}") from None


def pods(cluster):
    return {pod["metadata"]["name"]: pod for pod in cluster.items("Pod", "holdfast")
            if pod["metadata"]["ownerReferences"][0]["kind"] == "StatefulSet"}


def wait_until_ready(cluster):
    def is_ready(pod):
        return any(one["type"] == "Ready" and one["status"] == "True" for one in pod["status"].get("conditions", []))

    wait_for(f"the pods in {cluster.name}", lambda: sum(map(is_ready, pods(cluster).values())) == 4, pause=1)


def replace(cluster, pod):
    cluster.kubectl("-n", "holdfast", "delete", "pod", pod)
    wait_until_ready(cluster)


def lose_volume(cluster, pod):
    cluster.delete("PersistentVolumeClaim", f"state-{pod}", "holdfast")
    replace(cluster, pod)


@contextmanager
def uninterrupted(testbed, active="east"):
    with testbed.shop.load() as load:
        yield
        time.sleep(LEASE)
        refused = load.refused(active)
    assert not refused, f"{len(refused)} writes were refused, from {refused[0]} to {refused[-1]}"
    load.expect_writers(active)
    print(f"    {len(load.committed(active))} writes, none refused")


def expect_served_by(testbed, cluster):
    eventually(testbed, f"curl -fsS -m 5 http://shop.example.com/healthz | grep -x {cluster.name}")
    assert cluster.get("Deployment", "web", "shop")["status"]["availableReplicas"] == 2


def start_over(testbed):
    for cluster in testbed.clusters:
        cluster.kubectl("delete", "namespace", "holdfast", "--ignore-not-found", "--wait=false")
        cluster.kubectl("-n", "holdfast", "delete", "pods", "--all", "--now", "--wait=false")
    testbed.shell("rm -rf acme .config/holdfast")
    testbed.load_holdfast()
    testbed.install_shop()
    wait_for("the namespaces' removal", lambda: not any(cluster.get("Namespace", "holdfast") for cluster in testbed.clusters))


def ten_commands_guard_the_application(testbed):
    start_over(testbed)
    # The first command builds images from a base image, which cannot be pulled here.
    _, *harmless, lease, fence, plan, dns = guide.installation()
    with testbed.shop.load() as load:
        type_in(testbed, *harmless)
        type_and_compare(testbed, lease)
        assert json.loads(testbed.shell("holdfast check --output json || true"))["next"] == fence
        assert not load.refused("east")
        type_and_compare(testbed, fence)
        wait_for("the standby's agents to find the fence",
                 lambda: "[bad-fence]" not in error(testbed, f"{plan} --dry-run"), pause=2)
        type_and_compare(testbed, plan)
        type_and_compare(testbed, dns)
        PAGE.expect_output("holdfast check", eventually(testbed, "holdfast check"))
        load.wait_for_write("east")
    print(f"    installing the fence refused {len(load.refused('east'))} writes")


def a_hung_api_server_refuses_no_write(testbed):
    with uninterrupted(testbed), testbed.east.hung("kube-apiserver", "kubelet"):
        time.sleep(2 * LEASE)
    eventually(testbed, "holdfast ready")


def replaced_pods_refuse_no_write(testbed):
    with uninterrupted(testbed):
        for pod in sorted(pods(testbed.east), reverse=True):
            replace(testbed.east, pod)
    eventually(testbed, "holdfast ready")


def lost_volumes_refuse_no_write(testbed):
    # This journal is so short that a running controller would fetch all of it from etcd.
    stop, *importing = guide.commands(guide.REFERENCE, "Lost volumes")
    with uninterrupted(testbed):
        # The agent first: if it restarts while a controller is down, failovers wait for five minutes.
        lose_volume(testbed.east, "holdfast-east-0")
        type_in(testbed, stop)
        lose_volume(testbed.witness, CONTROLLER)
        type_in(testbed, *importing, "rm journal.backup")
    eventually(testbed, "holdfast ready")


def a_new_certificate_is_loaded_without_a_restart(testbed):
    def expiry():
        metrics = testbed.shell(
            "kubectl --context east -n holdfast exec holdfast-east-1 -- wget -qO- http://127.0.0.1:7422/metrics")
        return float(re.search(r"(?m)^\w*certificate_expiry.* (\S+)$", metrics)[1])

    before, containers = expiry(), pods(testbed.east)["holdfast-east-1"]["status"]["containerStatuses"]
    with uninterrupted(testbed):
        # As if they were old. The etcd member gets its replacement in the upgrade.
        for holder, folder in [("agent east holdfast-east-1", "pki"), ("controller c2", "pki"), ("controller c2", "pki/etcd")]:
            testbed.shell(f"holdfast pki issue {holder} --renew --days 100 --dir acme/{folder}")
        type_in(testbed, *guide.commands(guide.REFERENCE, "Secrets, Roles"))
        wait_for("the new certificate", lambda: expiry() > before, pause=3)
    assert pods(testbed.east)["holdfast-east-1"]["status"]["containerStatuses"][0]["state"] == containers[0]["state"]


def a_helm_upgrade_refuses_no_write(testbed):
    def tags():
        return {pod["spec"]["containers"][0]["image"][-1] for cluster in testbed.clusters for pod in pods(cluster).values()}

    new = "2" if tags() == {"1"} else "1"
    testbed.shell(f"""sed -i 's/tag: "."/tag: "{new}"/' acme/kubernetes/*/values.yaml""")
    with uninterrupted(testbed):
        type_in(testbed, *guide.commands(guide.REFERENCE, "Upgrade"), "rm before-upgrade.backup")
        assert tags() == {new}
    eventually(testbed, "holdfast ready")


def uninstalling_out_of_order_is_refused(testbed):
    _, unfence, releases = guide.commands(guide.REFERENCE, "Uninstall")
    with uninterrupted(testbed):
        assert "run holdfast pause first" in error(testbed, unfence)
        assert "remove-the-fence-before-uninstalling" in error(testbed, releases)
        helm = "helm --kube-context east -n holdfast"
        testbed.shell(f"{helm} rollback agents {json.loads(testbed.shell(f'{helm} history agents -o json'))[-1]['revision']}")


def planned_moves_lose_nothing(testbed):
    switchover, failback = guide.commands(guide.TUTORIAL, "6. ")
    with testbed.shop.load() as load:
        for enter, line, target in (type_and_compare, switchover, testbed.west), (type_in, failback, testbed.east):
            enter(testbed, line)
            load.wait_for_write(target.name)
            expect_served_by(testbed, target)
            eventually(testbed, "holdfast ready")
    load.expect_writers("east", "west", "east")
    assert not load.lost("east")
    first = load.committed("west")[0].at
    print(f"    the switchover stopped writes for {first - max(one.at for one in load.committed('east') if one.at < first):.1f} s")


def a_partition_moves_the_application_without_two_writers(testbed):
    testbed.west.patch("Deployment", "web", "shop", {"spec": {"replicas": 1}})
    with testbed.shop.load() as load:
        testbed.east.cut()
        cut = time.time()
        try:
            load.wait_for_write("west")
            expect_served_by(testbed, testbed.west)
        finally:
            testbed.east.heal()
        eventually(testbed, "kubectl --context east get nodes")
        replace(testbed.east, "holdfast-east-0")
        time.sleep(LEASE)
    load.expect_writers("east", "west")
    last, first = load.committed("east")[-1].at - cut, load.committed("west")[0].at - cut
    print(f"    east's last commit came {last:.1f} s after the cut, west's first {first:.1f} s")


def uninstalling_refuses_no_write_and_keeps_the_old_primary_fenced(testbed):
    pause, unfence, releases = guide.commands(guide.REFERENCE, "Uninstall")
    with uninterrupted(testbed, "west"):
        type_in(testbed, pause)
        assert "the fence is closed" in error(testbed, unfence)
        type_in(testbed, unfence.replace("east", "west"), "helm --kube-context east -n holdfast uninstall agents --no-hooks", releases)
        assert testbed.shop.databases["west"].sql("SELECT to_regnamespace('holdfast') IS NULL") == "t"


def run(testbed):
    prove(testbed, [
        ten_commands_guard_the_application,
        a_hung_api_server_refuses_no_write,
        replaced_pods_refuse_no_write,
        lost_volumes_refuse_no_write,
        a_new_certificate_is_loaded_without_a_restart,
        uninstalling_out_of_order_is_refused,
        a_helm_upgrade_refuses_no_write,
        planned_moves_lose_nothing,
        a_partition_moves_the_application_without_two_writers,
        uninstalling_refuses_no_write_and_keeps_the_old_primary_fenced,
    ])
