"""A controller rejects a corrupt journal, and explains how to recover it.

After a restore it grants and moves nothing until an operator declares the active regions (rule 8).
"""

import shutil
import sqlite3
import time
from pathlib import Path

from testbed.clusters.printshop import hooks
from testbed.clusters.printshop.cluster import CONTROLLER, PLAN
from testbed.clusters.printshop.plans import changed, with_hooks_before_dns
from testbed.clusters.printshop.world import World
from testbed.hosts.regions import APPLICATION, EAST, SERVING, WEST
from testbed.support.answer import DONE, FAILED, REFUSED, USAGE, expect

SECONDS = 65
# In seconds.
BEYOND_LEASE = 8


def run(testbed: World) -> None:
    copy = hooks.Hook(testbed.directory, "copy", "true")
    # How long a restored controller waits out the grants that its predecessor may have left to guardians.
    plan = changed(with_hooks_before_dns(PLAN, "copy"), "handover: 1m", "handover: 10s")
    testbed.begin(plan, hooks.of_serving_regions(copy=copy))
    testbed.prove(a_directory_has_one_controller)
    testbed.prove(a_damaged_journal_is_refused_and_saved)
    backup = testbed.prove(a_backup_proves_itself)
    testbed.prove(a_restored_controller_asks_where_all_is, plan, backup, copy)
    testbed.prove(with_the_answer_all_goes_on, plan, copy)


def a_directory_has_one_controller(testbed: World) -> None:
    testbed.cluster.try_second_controller().must_be(FAILED, "is in use by the process")
    testbed.cluster.offline_journal("verify").must_be(FAILED)


def a_damaged_journal_is_refused_and_saved(testbed: World) -> None:
    cluster = testbed.cluster
    expect(cluster.units.stop(CONTROLLER) == 0, "it stops when it is asked to")
    cluster.offline_journal("verify").must_be(DONE)
    database = cluster.data_directory() / "coordination.sqlite"
    good = shutil.copy(database, testbed.directory / "good.sqlite")
    damaged = damage(database)
    words = [f"record {damaged}", f"good up to record {damaged - 1}", "holdfast journal export"]
    verdict = cluster.offline_journal("verify").must_be(FAILED, *words)
    refusal = cluster.try_second_controller().must_be(FAILED, f"record {damaged}", "holdfast journal")
    expect("Fatal" not in refusal.error and "\n" not in verdict.error.strip(), "one clear line, not a crash")
    exported = testbed.directory / "good.jsonl"
    cluster.offline_journal("export", exported).must_be(DONE, f"up to {damaged - 1}")
    expect(len(exported.read_text().splitlines()) == damaged - 1, "the good records are saved")
    # With the original journal, operation resumes.
    shutil.copy(good, database)
    cluster.start_controller()
    testbed.wait_for_orders(EAST)
    testbed.wait_until_movable()


def a_backup_proves_itself(testbed: World) -> Path:
    """Without any controller."""
    tool, backup = testbed.cluster.tool, testbed.directory / "control-plane.backup"
    testbed.operate("control-plane", "backup", backup).must_be(DONE, "is valid")
    tool.try_offline("control-plane", "backup", "verify", backup).must_be(DONE, "controllers: c1")
    testbed.operate("control-plane", "backup", backup).must_be(FAILED, "exists")
    damaged = testbed.directory / "damaged.backup"
    damaged.write_bytes(backup.read_bytes().replace(b'"first"', b'"worst"', 1))
    tool.try_offline("control-plane", "backup", "verify", damaged).must_be(FAILED, "is damaged")
    testbed.cluster.restore(backup).must_be(REFUSED, "holds a store already")
    return backup


def a_restored_controller_asks_where_all_is(testbed: World, plan: str, backup: Path, copy: hooks.Hook) -> None:
    """The backup is stale: it predates a plan change, and a move whose hook the agents remember."""
    cluster, moved = testbed.cluster, time.time()
    testbed.order("switchover", APPLICATION, "--to", WEST.name).must_be(DONE)
    testbed.expect_move(WEST, moved)
    expect(copy.runs == 1, f"the hook ran once: {copy.runs}")
    apply(testbed, plan, "3s")

    lost = time.time()
    cluster.kill_controller()
    shutil.rmtree(cluster.data_directory())
    testbed.go_on(BEYOND_LEASE)
    testbed.expect_open(WEST, lost)
    cluster.restore(backup).must_be(DONE, f"holdfast declare {APPLICATION} --active REGION")
    testbed.journal.begin_anew()
    restored = time.time()
    cluster.start_controller()
    # Promises keep the lease only until the agents hear of the restore.
    testbed.wait_until_fenced(WEST)
    fenced = time.time()

    # Until an operator answers, no region takes writes and nothing moves, although the backup says which one was active.
    testbed.record("incident.opened", matches=lambda one: "was restored" in one["title"])
    testbed.record("notification.delivered", matches=lambda one: "say which region is active" in one["title"])
    testbed.order("failover", APPLICATION, "--to", WEST.name).must_be(REFUSED, "restored", "holdfast declare")
    testbed.operate("status").must_be(DONE, "not declared since the restore", "holdfast declare")
    testbed.wait_until_connected()
    for region in SERVING:
        testbed.expect_fenced(region, fenced)
    expect(testbed.dig() and not testbed.names.changed_to(EAST, restored), "DNS is left as it is")


def with_the_answer_all_goes_on(testbed: World, plan: str, copy: hooks.Hook) -> None:
    """The epoch exceeds all that agents and name servers have seen, including those issued after the backup."""
    began = time.time()
    declare = ("declare", APPLICATION, "--active")
    testbed.order(*declare, "eu-west-1").must_be(USAGE, "cannot be active")
    testbed.order("freeze", reason="wait").must_be(DONE)
    testbed.order(*declare, WEST.name).must_be(REFUSED, "frozen", "holdfast unfreeze")
    testbed.order("unfreeze", reason="go on").must_be(DONE)
    testbed.order(*declare, WEST.name, reason="orders were taken there").must_be(DONE, "when all earlier leases")
    testbed.wait_for_orders(WEST)
    testbed.order(*declare, EAST.name).must_be(REFUSED, "no declaration is needed")
    commit = testbed.record("failover.epochCommitted")
    expect("orders were taken there" in str(commit), f"the journal says who said it, and why: {commit}")
    epoch = testbed.application()["epoch"]
    expect(epoch > 2, f"the epoch is above those that the backup does not know: {epoch}")
    testbed.wait_for("DNS to say so", lambda: testbed.token() == f"v=1;app={APPLICATION};epoch={epoch};region={WEST.name}")
    expect(not testbed.names.changed_to(EAST, began), "DNS never led back")
    testbed.record("incident.resolved", since=began)

    # Agents accept assignments and commands again, although they have seen newer ones than the backup has.
    testbed.wait_until_well(WEST)
    apply(testbed, plan, "4s")
    back = time.time()
    testbed.order("switchover", APPLICATION, "--to", EAST.name).must_be(DONE)
    testbed.expect_move(EAST, back)
    expect(copy.runs == 2, f"the hook ran again: {copy.runs}")


def apply(testbed: World, plan: str, timeout: str) -> None:
    """The plan with a different check timing."""
    text = changed(plan, "    timeout: 2s\n    critical", f"    timeout: {timeout}\n    critical")
    testbed.order("plan", "apply", testbed.cluster.plan_file(text)).must_be(DONE)
    testbed.wait_until_movable()


def damage(database: Path) -> int:
    """Changes one byte of a record in the middle, as a bad disk would; returns its position."""
    with sqlite3.connect(database) as connection:
        position, = connection.execute("SELECT max(position) / 2 FROM journal").fetchone()
        record, = connection.execute("SELECT bytes FROM journal WHERE position = ?", [position]).fetchone()
        connection.execute("DROP TRIGGER journal_is_not_updated")
        spoilt = record[:20] + bytes([record[20] ^ 1]) + record[21:]
        connection.execute("UPDATE journal SET bytes = ? WHERE position = ?", [spoilt, position])
    connection.close()
    return position
