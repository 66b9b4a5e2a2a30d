"""The backups of `holdfast init CLUSTER --repository`. The workstation stores both repositories, and serves them by SFTP."""

import json
import re
from collections.abc import Callable

from testbed.clusters.systemd import DESK
from testbed.services.postgres import DebianServer
from testbed.suites.applications.cluster import wait_for
from testbed.suites.operations.cluster import ShopCluster
from testbed.suites.packages.cluster import stored
from testbed.support.answer import DONE, REFUSED, expect

REGIONS: tuple[str, str] = ("us-east-1", "us-west-2")


def copied(cluster: ShopCluster) -> list[str]:
    """The complete backups that both repositories have, read with the password that init says to keep. The oldest is first."""
    def names(region: str) -> set[str]:
        listing = cluster.desk.do(f"restic --no-lock --no-cache -r /var/backups/{region} -p acme/backup-password.key "
                                  "snapshots --json --tag holdfast-manifest")
        return {tag.removeprefix("backup=") for one in json.loads(listing) or [] for tag in one["tags"] if tag.startswith("backup=")}

    return sorted(names(REGIONS[0]) & names(REGIONS[1]))


def the_first_backup_arrives_in_both_regions(cluster: ShopCluster) -> None:
    # With this RPO, only the set-up, a move or a restore starts a backup during the run.
    repositories = " ".join(f"--repository {one}=sftp:{DESK}:/var/backups/{one}" for one in REGIONS)
    cluster.set_up(f"--controllers 1 --job shop --needs-database --rpo 3h {repositories}")
    wait_for("a backup in both repositories", lambda: copied(cluster))


def the_drill_passes_in_the_standby(cluster: ShopCluster) -> None:
    step = "test-away" if cluster.active is cluster.home else "test-home"

    def has_passed() -> bool:
        answer = cluster.desk.type("holdfast drill run shop weekly --reason trial")
        # The scheduled drill may be running.
        if answer.code == REFUSED:
            return False
        execution = re.findall(r"\bshop-\d+", answer.must_be(DONE).text)[0]
        verdict = cluster.desk.type(f"holdfast report {execution} --output json").view["verdict"]
        expect(verdict["status"] == "confirmed" and f"verified by {step}" in verdict["evidence"], f"{step} passes: {verdict}")
        return True

    wait_for("the drill", has_passed)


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
