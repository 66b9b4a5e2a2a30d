"""The WAL archiving of `holdfast init CLUSTER --repository`. Each region's repository is a directory that both database hosts mount."""

import json
import re
import time
from collections.abc import Callable
from pathlib import Path

from testbed.hosts.systemd import Machine
from testbed.services.postgres import DebianServer
from testbed.suites.applications.cluster import wait_for
from testbed.suites.operations.cluster import ShopCluster, guide
from testbed.suites.packages.cluster import INIT, stored, wait_until_serving
from testbed.support import claims
from testbed.support.answer import DONE, FAILED, REFUSED, expect
from testbed.support.programs import run

STORAGE: str = "/var/backups/shop"
#: With this RPO, only the set-up, a move or a restore starts a backup during the run.
OPTIONS: str = "--controllers 1 --job shop --needs-database --rpo 3h"
DIRECTORIES: str = f"--allow-local --repository us-east-1={STORAGE}/1 --repository us-west-2={STORAGE}/2"
CONFIGURATION: str = "/etc/holdfast-pgbackrest/acme-shop.conf"
WAITING: str = "SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name ~ 'ready'"


def storage(cluster: ShopCluster) -> Path:
    return cluster.home.work.parent / "storage"


def mount_storage(cluster: ShopCluster) -> None:
    storage(cluster).mkdir()
    for host in cluster.serving:
        host.file(STORAGE).mkdir(parents=True)
        run("mount", "--bind", storage(cluster), host.file(STORAGE))


def taken(cluster: ShopCluster, repository: int) -> list[str]:
    """The backups that Holdfast has finished."""
    answer = cluster.active.do(f"runuser -u postgres -- pgbackrest --config={CONFIGURATION} --stanza=acme-shop --repo={repository} "
                               "--output=json info")
    return [one["label"] for one in json.loads(answer)[0]["backup"] if any("author" in key for key in one.get("annotation", {}))]


def wait_for_backups(cluster: ShopCluster, count: int, *repositories: int) -> None:
    wait_for(f"backup {count} in {repositories}", lambda: all(len(taken(cluster, one)) >= count for one in repositories))


def switch_segment(host: Machine) -> str:
    return DebianServer(host).sql("SELECT pg_create_restore_point('a'); SELECT pg_walfile_name(pg_switch_wal())").split()[-1]


def has_segment(cluster: ShopCluster, repository: int, name: str) -> bool:
    return any(storage(cluster).glob(f"{repository}/pgbackrest/archive/acme-shop/*/*/{name}-*.zst"))


def prepare(cluster: ShopCluster, directory: str, part: str = "prepare-postgres") -> str:
    return f"ssh root@{cluster.home.address} sh -s {part} < {directory}/hosts/{cluster.home.address}"


def the_first_backup_arrives_in_both_regions(cluster: ShopCluster) -> None:
    mount_storage(cluster)
    cluster.set_up(f"{OPTIONS} {DIRECTORIES}")
    wait_for_backups(cluster, 1, 1, 2)
    for host in cluster.serving:
        expect(host.do(f"stat -c '%U %a' {CONFIGURATION}").strip() == "postgres 400", "only the server's user reads the secrets")
        cluster.desk.type(f"ssh root@{host.address} sh < acme/hosts/{host.address}").must_be(DONE, "nothing changed")
    expect(cluster.home.type(f"grep -rq db-system-id {STORAGE}").code != DONE, "the repositories are encrypted")
    expect(cluster.home.do("grep -c 'is ready to accept conn' /var/log/postgresql/*.log").strip() == "2", "one restart was enough")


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


def an_idle_server_keeps_archiving(cluster: ShopCluster) -> None:
    server = DebianServer(cluster.active)
    server.sql("ALTER TABLE orders ADD CONSTRAINT idle CHECK (false) NOT VALID", "shop")
    last = switch_segment(cluster.active)
    # The check does it three times in each RPO, and at its first run. archive_timeout would take five minutes.
    cluster.active.do("systemctl restart holdfast-agent")
    claims.wait_for("a later segment", lambda: server.sql("SELECT last_archived_wal FROM pg_stat_archiver") > last, 120, 1)
    server.sql("ALTER TABLE orders DROP CONSTRAINT idle", "shop")
    cluster.wait_for_write()
    cluster.wait_until_ready()


def backups_follow_a_switchover(cluster: ShopCluster) -> None:
    cluster.move("switchover")
    wait_for_backups(cluster, 2, 1, 2)
    cluster.expect_one_writer()


def a_chosen_second_is_restored_in_both_regions(cluster: ShopCluster) -> None:
    server = DebianServer(cluster.active)
    server.sql("INSERT INTO orders (id) VALUES ('before')", "shop")
    time.sleep(1)
    second = server.sql("""SELECT to_char(now() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"')""")
    server.sql("INSERT INTO orders (id) VALUES ('after'); DELETE FROM orders WHERE id = 'before'", "shop")
    wait_for("the standby to have that", lambda: "after" in stored(cluster.home))
    # Recovery points are accurate to two seconds.
    time.sleep(3)
    switch_segment(cluster.active)
    command = f"holdfast run shop restore --input to={second} --reason deleted"
    wait_for("the check to list that time", lambda: cluster.desk.type(f"{command} --dry-run").code == DONE)
    expect("not verified" not in cluster.desk.do(command), "the restore is verified")
    for host in cluster.serving:
        expect(stored(host) & {"before", "after"} == {"before"}, f"{host.address} has the data of that second")
    cluster.wait_for_write()
    wait_for_backups(cluster, 3, 1, 2)
    cluster.wait_until_ready()


def backups_continue_after_the_loss_of_a_region_and_its_repository(cluster: ShopCluster) -> None:
    for host in cluster.away.site.hosts:
        host.power_off()
    (storage(cluster) / "2").rename(storage(cluster) / "lost")
    cluster.active = cluster.home
    wait_for("the promotion", lambda: DebianServer(cluster.home).sql("SELECT pg_is_in_recovery()") == "f")
    wait_until_serving(cluster.home)
    wait_for_backups(cluster, 4, 1)
    segment = switch_segment(cluster.home)
    wait_for("later WAL in the remaining repository", lambda: has_segment(cluster, 1, segment))
    (storage(cluster) / "lost").rename(storage(cluster) / "2")
    wait_for("the other to catch up", lambda: has_segment(cluster, 2, segment))
    for host in cluster.away.site.hosts:
        host.boot()

    def has_rejoined() -> bool:
        answer = cluster.away.type("holdfast-agent database rejoin main")
        for keeping in re.findall(r"holdfast-agent database rejoin .* --keep \d+", answer.text + answer.error):
            answer = cluster.away.type(keeping)
        return answer.code == DONE

    wait_for("the rejoin", has_rejoined)
    cluster.home.do("holdfast-agent backup take main")
    wait_for_backups(cluster, 4, 2)
    cluster.wait_until_ready()


def the_password_cannot_be_rotated(cluster: ShopCluster) -> None:
    cluster.desk.type("echo new >password && holdfast rotate-secret backup-password.key --from password --reason trial").must_be(REFUSED, "pgBackRest")


def expect_no_archiving(cluster: ShopCluster) -> None:
    for host in cluster.serving:
        expect(DebianServer(host).sql("SHOW archive_command") == "true", f"{host.address} would archive nothing")
    segment = switch_segment(cluster.active)
    wait_for("the release of its WAL", lambda: DebianServer(cluster.active).sql(WAITING) == "0")
    expect(not has_segment(cluster, 1, segment), "the repository no longer grows")


def uninstalling_ends_the_archiving(cluster: ShopCluster) -> None:
    DebianServer(cluster.active).sql("INSERT INTO orders (id) VALUES ('last')", "shop")
    segment = switch_segment(cluster.active)
    wait_for("that order in the archive", lambda: has_segment(cluster, 1, segment))
    with cluster.uninterrupted():
        cluster.desk.do("holdfast uninstall acme --reason trial")
    expect_no_archiving(cluster)


def a_new_cluster_starts_from_the_backups(cluster: ShopCluster) -> None:
    cluster.away.power_off()
    cluster.home.do("systemctl stop shop && pg_dropcluster --stop 15 main && rm -r /etc/holdfast-pgbackrest /etc/holdfast/*")
    server = DebianServer(cluster.home)
    server.create()
    server.start()
    cluster.desk.do(f"{INIT} {OPTIONS} {DIRECTORIES} --dir new --password-file acme/backup-password.key")
    cluster.desk.type(prepare(cluster, "new")).must_be(FAILED, "If both regions are lost")
    expect(server.sql("SHOW archive_mode") == "off", "an empty server never archives into the repositories")
    cluster.follow(guide("If both regions are lost", "restore/cluster-backups.md"))
    wait_for("the end of the recovery", lambda: server.sql("SELECT pg_is_in_recovery()") == "f")
    cluster.desk.type(prepare(cluster, "new")).must_be(DONE, "base backups and WAL")
    expect("last" in stored(cluster.home), "it has the last archived order")


def a_standalone_server_becomes_the_primary(cluster: ShopCluster) -> None:
    def protect_alone() -> None:
        cluster.home.do(f"holdfast init --repository {STORAGE}/1 --allow-local --application shop --restart")

    mount_storage(cluster)
    cluster.set_up(f"{OPTIONS} --allow-local --repository {STORAGE}/1", before=protect_alone)
    wait_for_backups(cluster, 1, 1)
    expect(cluster.home.state("holdfast-schedule-shop.timer") == "inactive", "the standalone plan takes no more backups")
    for host in cluster.serving:
        expect(CONFIGURATION in DebianServer(host).sql("SHOW archive_command"), f"{host.address} archives for the cluster")


def removing_the_application_ends_the_archiving(cluster: ShopCluster) -> None:
    with cluster.uninterrupted():
        cluster.desk.do("holdfast remove-application shop --reason trial")
    expect_no_archiving(cluster)
    cluster.desk.type(f"ssh root@{cluster.home.address} sh < acme/hosts/{cluster.home.address}").must_be(DONE)
    expect_no_archiving(cluster)


CLAIMS: list[Callable[[ShopCluster], None]] = [
    the_first_backup_arrives_in_both_regions, the_drill_passes_in_the_standby, an_idle_server_keeps_archiving,
    backups_follow_a_switchover, the_drill_passes_in_the_standby, a_chosen_second_is_restored_in_both_regions,
    backups_continue_after_the_loss_of_a_region_and_its_repository, the_drill_passes_in_the_standby,
    the_password_cannot_be_rotated, uninstalling_ends_the_archiving, a_new_cluster_starts_from_the_backups,
]
