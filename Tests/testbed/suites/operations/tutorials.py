"""The guide's tutorials. Except for the one on backups, each continues with the hosts and files of the one before."""

from collections.abc import Callable

from testbed.suites.applications.cluster import wait_for
from testbed.suites.operations.cluster import ShopCluster
from testbed.support.answer import expect
from testbed.support.tutorial import Tutorial

SCHEDULE: str = "holdfast-schedule-shop"
WEB_SERVER: str = "[Service]\nExecStart=python3 -m http.server -d /srv 80\n[Install]\nWantedBy=multi-user.target\n"


def on_workstation(name: str, cluster: ShopCluster, directory: str) -> Tutorial:
    # The hosts' image has the contents of the packages.
    replacing: dict[str, str] = {"https://alerts.example.com": cluster.pager_url, "apt-get install -y": "stat --terse"}
    return Tutorial(name, cluster.desk, directory, replacing)


def a_dump_is_restored_standalone(cluster: ShopCluster) -> None:
    cluster.power_on(["shop"])
    for host in cluster.serving:
        cluster.servers.on(host).start()
        host.write("/etc/systemd/system/web.service", WEB_SERVER)
        host.do("systemctl enable --now web")
    Tutorial("restore-drill.md", cluster.home).follow(1, 2, 3, 4, 5)


def the_plan_is_monitored(cluster: ShopCluster) -> None:
    cluster.desk.do("touch holdfast-agent_1.deb holdfast-controller_1.deb")
    tutorial: Tutorial = on_workstation("monitor.md", cluster, ".")
    tutorial.follow(1, 2, 3, 4, 5)
    wait_for("a page", lambda: cluster.pager.unresolved)
    tutorial.follow(6)
    wait_for("its resolution", lambda: not cluster.pager.unresolved)


def the_cluster_grows_and_fails_over(cluster: ShopCluster) -> None:
    tutorial: Tutorial = on_workstation("failover.md", cluster, "dr")
    tutorial.follow(1, 2)
    cluster.replace_detection("/root/dr/acme/shop.yaml")
    cluster.desk.do("holdfast plan apply dr/acme/shop.yaml --reason 'a slow machine'")
    tutorial.follow(3, 4)
    for host in cluster.east.hosts:
        host.power_off()
    wait_for("the promotion", lambda: cluster.servers.sql(cluster.away, "SELECT pg_is_in_recovery()") == "f")
    tutorial.follow(5)
    for host in cluster.east.hosts:
        host.boot()
        host.type("systemctl is-system-running --wait")
    tutorial.follow(6, 7)
    wait_for("a backup in both regions", lambda: cluster.desk.do("holdfast recovery-points shop").count("shop.dump") >= 2)
    wait_for("all pages to be resolved", lambda: not cluster.pager.unresolved)
    expect(cluster.servers.sql(cluster.home, "SELECT count(*), pg_is_in_recovery() FROM orders", "shop") == "10|f", "the orders are back home")


def a_chosen_moment_is_restored(cluster: ShopCluster) -> None:
    cluster.power_on([])
    cluster.servers.on(cluster.home).start()
    replacing: dict[str, str] = {"https://alerts.example.com": cluster.pager_url, "--restart": "--restart --allow-local",
                                 "s3:s3.amazonaws.com/acme-backups": "/var/backups"}
    Tutorial("backups.md", cluster.home, replacing=replacing).follow(1, 2, 3, 4, 5)
    wait_for("the timer's backup", lambda: "backup main: took" in cluster.home.do(f"journalctl -u {SCHEDULE}"))
    wait_for("the successful end of its run", lambda: cluster.home.state(SCHEDULE) == "inactive")
    expect(not cluster.pager.unresolved, "no one is paged")
    cluster.home.do("holdfast schedule remove backups/shop.yaml")
    expect(SCHEDULE not in cluster.home.do("systemctl list-units --full"), "the timer is gone")


TUTORIALS: dict[str, list[Callable[[ShopCluster], None]]] = {
    "backups-tutorial": [a_chosen_moment_is_restored],
    "tutorials": [a_dump_is_restored_standalone, the_plan_is_monitored, the_cluster_grows_and_fails_over],
}
