"""The dumps of `holdfast init CLUSTER --repository`. The workstation stores both repositories, and serves them by SFTP."""

import json
from collections.abc import Callable

from testbed.clusters.systemd import DESK
from testbed.services.postgres import DebianServer
from testbed.suites.applications.cluster import wait_for
from testbed.suites.operations.backups import DIRECTORIES, OPTIONS, prepare, the_drill_passes_in_the_standby
from testbed.suites.operations.cluster import ShopCluster
from testbed.suites.packages.cluster import INIT, stored
from testbed.support.answer import DONE, FAILED, expect

REGIONS: tuple[str, str] = ("us-east-1", "us-west-2")


def copied(cluster: ShopCluster) -> list[str]:
    """The complete backups that both repositories have, read with the password that init says to keep. The oldest is first."""
    def names(region: str) -> set[str]:
        listing = cluster.desk.do(f"restic --no-lock --no-cache -r /var/backups/{region} -p acme/backup-password.key "
                                  "snapshots --json --tag holdfast-manifest")
        return {tag.removeprefix("backup=") for one in json.loads(listing) or [] for tag in one["tags"] if tag.startswith("backup=")}

    return sorted(names(REGIONS[0]) & names(REGIONS[1]))


def expect_obstacles_to_be_named(cluster: ShopCluster) -> None:
    """Without prepare-postgres, the bundle only shows what it would do."""
    server = DebianServer(cluster.home)
    cluster.desk.do(f"{INIT} {OPTIONS} {DIRECTORIES} --database shop --dir trial")
    for change, reversal, words in [
        ("ALTER SYSTEM SET archive_command = 'cp %p /srv/%f'", "ALTER SYSTEM RESET archive_command", "already has an archive_command"),
        ("CREATE DATABASE crm", "DROP DATABASE crm", "shop is one of several databases"),
        ("CREATE UNLOGGED TABLE cart AS SELECT 1", "DROP TABLE cart", "unlogged table public.cart"),
    ]:
        server.sql(f"{change}; SELECT pg_reload_conf()", "shop")
        cluster.desk.type(prepare(cluster, "trial", "agent")).must_be(FAILED, "backups will be dumps", words)
        server.sql(f"{reversal}; SELECT pg_reload_conf()", "shop")
    server.set(listen_addresses="*", wal_log_hints="on")
    cluster.home.do("systemctl restart postgresql@15-main")
    started = server.sql("SELECT pg_postmaster_start_time()")
    cluster.desk.type(prepare(cluster, "trial", "agent --restart")).must_be(FAILED, "archive_mode = on", "one restart")
    cluster.desk.type(prepare(cluster, "trial")).must_be(DONE, "backups will be dumps", "needs one restart")
    expect(server.sql("SELECT pg_postmaster_start_time()") == started, "the server was not restarted")
    cluster.desk.do("rm -r trial")
    cluster.home.do("rm /etc/holdfast/postgres-prepared")


def the_first_backup_arrives_in_both_regions(cluster: ShopCluster) -> None:
    """The hosts fall back to dumps: their pgBackRest is too old for SFTP."""
    repositories = " ".join(f"--repository {one}=sftp:{DESK}:/var/backups/{one}" for one in REGIONS)
    cluster.set_up(f"{OPTIONS} {repositories}", before=lambda: expect_obstacles_to_be_named(cluster))
    wait_for("a backup in both repositories", lambda: copied(cluster))


def backups_follow_a_switchover(cluster: ShopCluster) -> None:
    before = copied(cluster)
    cluster.move("switchover")
    wait_for("a new backup in both repositories", lambda: copied(cluster)[-1] not in before)
    wait_for("the new primary to report it", lambda: "backup succeeded" in cluster.away.do("journalctl -u holdfast-agent"))
    cluster.expect_one_writer()


def a_restore_reaches_both_regions(cluster: ShopCluster) -> None:
    server, backup = DebianServer(cluster.active), copied(cluster)[-1]
    oldest = server.sql("SELECT id FROM orders ORDER BY at LIMIT 1", "shop")
    server.sql(f"DELETE FROM orders WHERE id = '{oldest}'", "shop")
    wait_for("the standby to lose the row", lambda: oldest not in stored(cluster.home))
    command = f"holdfast run shop restore --input to={backup} --reason deleted"
    wait_for("the check to list the backup", lambda: cluster.desk.type(f"{command} --dry-run").code == DONE)
    expect("not verified" not in cluster.desk.do(command), "the restore is verified")
    wait_for("the row in both regions", lambda: all(oldest in stored(host) for host in cluster.serving))
    cluster.wait_for_write()
    cluster.wait_until_ready()


CLAIMS: list[Callable[[ShopCluster], None]] = [
    the_first_backup_arrives_in_both_regions, the_drill_passes_in_the_standby, backups_follow_a_switchover,
    the_drill_passes_in_the_standby, a_restore_reaches_both_regions,
]
