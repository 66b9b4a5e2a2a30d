"""The control for the other scenarios: without Holdfast, the load reports refused writes, lost writes and two writers."""

from testbed.clients.kubernetes import Refused
from testbed.clusters.kubernetes.cnpg import tokens
from testbed.clusters.kubernetes.cnpg.admission import is_demoting
from testbed.clusters.kubernetes.cnpg.database import HEALTHY, PROMOTING, UNRECOVERABLE
from testbed.support.claims import prove, wait_for
from testbed.support.programs import Failure


def set_primary(database, primary, token=None):
    change = {"spec": {"replica": {"primary": primary, "promotionToken": token}}}
    database.cluster.patch("Cluster", database.name, database.namespace, change)


def demote(database, successor):
    set_primary(database, successor.name)
    return wait_for("the token", lambda: not is_demoting(now := database.resource()) and now["status"].get("demotionToken"))


def error(action, *arguments):
    try:
        action(*arguments)
    except Failure as failure:
        return failure
    raise Failure(f"{action.__name__}{arguments} has not failed")


def pods_reach_services_and_other_clusters_by_name(testbed):
    for name, answer in {"web.shop.svc": "west", "shop.example.com": "east"}.items():
        line = f"kubectl --context west -n shop exec service/shop-west-rw -- wget -qO- http://{name}/healthz"
        assert testbed.shell(line).strip() == answer


def the_webhook_refuses_invalid_changes_and_fails_closed(testbed):
    east, west = testbed.shop.databases.values()
    for change in [("elsewhere",), (west.name, "e30="), (east.name, tokens.of(east.instance.data))]:
        refusal = error(set_primary, west, *change)
        assert isinstance(refusal, Refused) and refusal.status == 422, refusal
    with west.operator_down():
        assert "failed calling webhook" in str(error(set_primary, west, west.name))


def a_hung_control_plane_refuses_no_write(testbed):
    with testbed.shop.load() as load, testbed.east.hung("kube-apiserver", "kubelet"):
        error(testbed.shell, "timeout 3 kubectl --context east get nodes")
        load.wait_for_write("east")
    assert not load.refused("east")


def a_replaced_database_pod_refuses_writes_and_loses_none(testbed):
    with testbed.shop.load() as load:
        testbed.east.kubectl("-n", "shop", "delete", "pod", "shop-east-1")
        load.wait_for_write("east")
    assert load.refused("east") and not load.lost("east")


def switch_over(old, new, stale):
    wait_for("streaming", lambda: old.sql("SELECT state FROM pg_stat_replication") == "streaming")
    new.sql("SELECT pg_wal_replay_pause()")
    token = demote(old, new)
    set_primary(new, new.name, token)
    wait_for("the promotion to wait", lambda: new.resource()["status"]["phase"] == PROMOTING)
    with new.stalled():
        new.sql("SELECT pg_wal_replay_resume()")
        wait_for("the replay", lambda: new.sql("CHECKPOINT") or tokens.is_reached(token, new.instance.data))
        set_primary(new, new.name, stale)
    wait_for("the stale token to be refused", lambda: new.resource()["status"]["phase"] == UNRECOVERABLE)
    assert new.is_standby
    set_primary(new, new.name, token)
    wait_for("the promotion", lambda: new.resource()["status"]["phase"] == HEALTHY)


def only_the_exact_token_promotes(testbed):
    east, west = testbed.shop.databases.values()
    stale = tokens.of(east.instance.data)
    with testbed.shop.load() as load:
        for old, new in [(east, west), (west, east)]:
            switch_over(old, new, stale)
            load.wait_for_write(new.cluster.name)
    load.expect_writers("east", "west", "east")
    assert not load.lost("east")


def a_promotion_during_a_partition_makes_two_writers(testbed):
    with testbed.shop.load() as load:
        testbed.east.cut()
        set_primary(testbed.shop.databases["west"], "shop-west")
        load.wait_for_write("west")
        load.wait_for_write("east")
        error(testbed.shell, "timeout 3 kubectl --context east get nodes")
        testbed.east.heal()
    wait_for("east", lambda: testbed.shell("kubectl --context east get nodes || true"))
    error(load.expect_writers, "east", "west")
    assert load.lost("west")


def run(testbed):
    testbed.install_shop()
    prove(testbed, [
        pods_reach_services_and_other_clusters_by_name,
        the_webhook_refuses_invalid_changes_and_fails_closed,
        a_hung_control_plane_refuses_no_write,
        a_replaced_database_pod_refuses_writes_and_loses_none,
        only_the_exact_token_promotes,
        a_promotion_during_a_partition_makes_two_writers,
    ])
