"""The guide's tutorials in which one server gets backups, then monitoring, and then a standby."""

import re
from collections.abc import Callable

from testbed.hosts.systemd import Machine
from testbed.suites.applications.cluster import wait_for
from testbed.suites.operations.backups import STORAGE, mount_storage
from testbed.suites.operations.cluster import ShopCluster
from testbed.support.answer import DONE, REFUSED, expect
from testbed.support.tutorial import Tutorial

SCHEDULE: str = "holdfast-schedule-shop"
WEB_SERVER: str = "[Service]\nExecStart=python3 -m http.server -d /srv 80\n[Install]\nWantedBy=multi-user.target\n"


def tutorial(name: str, cluster: ShopCluster, host: Machine, directory: str = ".") -> Tutorial:
    # The hosts' image has the contents of the packages. A directory that both database hosts mount stands in for the bucket.
    replacing: dict[str, str] = {"https://alerts.example.com": cluster.pager_url, "apt-get install -y": "echo",
                                 "--restart": "--restart --allow-local", "s3:s3.amazonaws.com/acme-backups": "/var/backups"}
    return Tutorial(name, host, directory, replacing)


def orders(cluster: ShopCluster, host: Machine) -> str:
    return cluster.servers.sql(host, "SELECT count(*) FROM orders", "shop")


def a_chosen_moment_is_restored(cluster: ShopCluster) -> None:
    mount_storage(cluster)
    cluster.power_on(["shop"])
    for host in cluster.serving:
        cluster.servers.on(host).start()
        host.write("/etc/systemd/system/web.service", WEB_SERVER)
        host.do("systemctl enable --now web")
    tutorial("backups.md", cluster, cluster.home).follow(1, 2, 3, 4, 5)
    wait_for("the timer's backup", lambda: "backup main: took" in cluster.home.do(f"journalctl -u {SCHEDULE}"))
    wait_for("the successful end of its run", lambda: cluster.home.state(SCHEDULE) == "inactive")
    expect(not cluster.pager.unresolved, "no one is paged")


def the_server_is_monitored(cluster: ShopCluster) -> None:
    page: Tutorial = tutorial("monitor.md", cluster, cluster.home, "backups")
    page.follow(1, 2)
    expect(SCHEDULE not in cluster.home.do("systemctl list-units --full"), "the timer is gone")
    expect(not cluster.pager.unresolved, "no one is paged")
    page.follow(3)
    wait_for("a page", lambda: cluster.pager.unresolved)
    page.follow(4)
    wait_for("its resolution", lambda: not cluster.pager.unresolved)


def a_standby_without_the_backups_is_refused(cluster: ShopCluster) -> None:
    tutorial("failover.md", cluster, cluster.desk).follow(1)
    cluster.away.do(f"mount -t tmpfs tmpfs {STORAGE}")
    command: str = "holdfast add-standby --standby west=10.2.0.5 --witness third=10.3.0.5 --reason trial"
    cluster.desk.type(command).must_be(REFUSED, "cannot read the backups main")
    cluster.away.do(f"umount {STORAGE}")
    expect(len(cluster.desk.type("holdfast agents --output json").view) == 1, "no host was added")


def the_cluster_grows_and_fails_over(cluster: ShopCluster) -> None:
    page: Tutorial = tutorial("failover.md", cluster, cluster.desk)
    page.follow(2)
    cluster.replace_detection("/root/acme/shop.yaml")
    cluster.desk.do("holdfast plan apply acme/shop.yaml --reason 'a slow machine'")
    page.follow(3, 4)
    for host in cluster.east.hosts:
        host.power_off()
    wait_for("the promotion", lambda: cluster.servers.sql(cluster.away, "SELECT pg_is_in_recovery()") == "f")
    page.follow(5)
    for host in cluster.east.hosts:
        host.boot()
        host.type("systemctl is-system-running --wait")
    page.follow(6)
    wait_for("all pages to be resolved", lambda: not cluster.pager.unresolved)
    expect(orders(cluster, cluster.home) == "1500", "the orders are back home")


def the_backups_still_restore_in_the_other_region(cluster: ShopCluster) -> None:
    cluster.wait_until_ready()
    cluster.desk.do("holdfast switchover shop --reason trial")
    cluster.wait_until_ready()
    wait_for("a backup there", lambda: cluster.desk.type("holdfast backup").code == DONE)
    # The first backup has neither the roles nor the settings that the standby needs.
    backup: str = min(re.findall(r"keep +(\S+)", cluster.desk.do("holdfast expire --dry-run")))
    cluster.servers.sql(cluster.away, "DELETE FROM orders", "shop")
    restore: str = f"holdfast restore --to {backup}"
    wait_for("the check to list it", lambda: cluster.desk.type(f"{restore} --dry-run").code == DONE)
    expect("with failures" not in cluster.desk.do(restore), "the standby follows the restore")
    wait_for("both regions to have the orders", lambda: {orders(cluster, host) for host in cluster.serving} == {"1000"})
    cluster.desk.type("holdfast discard").must_be(DONE, "stays without --delete-kept")
    cluster.desk.type("holdfast discard --delete-kept").must_be(DONE, "deleted: ")
    expect("copy" not in cluster.desk.do("holdfast discard --delete-kept --dry-run"), "nothing is left")
    cluster.wait_until_ready()


TUTORIALS: dict[str, list[Callable[[ShopCluster], None]]] = {
    "tutorials": [a_chosen_moment_is_restored, the_server_is_monitored, a_standby_without_the_backups_is_refused,
                  the_cluster_grows_and_fails_over, the_backups_still_restore_in_the_other_region],
}
