"""A controller takes no damaged journal, and says how to save it; after a restore it grants and moves nothing before an operator says where all is (rule 8)."""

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

SECONDS = 55


def run(world: World) -> None:
    copy = hooks.Hook(world.directory, "copy", "true")
    # As long as that, a restored controller waits for what the one before may have left to guardians.
    plan = changed(with_hooks_before_dns(PLAN, "copy"), "handover: 1m", "handover: 10s")
    world.begin(plan, hooks.of_serving_regions(copy=copy))
    world.prove(a_directory_has_one_controller)
    world.prove(a_damaged_journal_is_refused_and_saved)
    backup = world.prove(a_backup_proves_itself)
    world.prove(a_restored_controller_asks_where_all_is, plan, backup, copy)
    world.prove(with_the_answer_all_goes_on, plan, copy)


def a_directory_has_one_controller(world: World) -> None:
    world.cluster.try_second_controller().must_be(FAILED, "is in use by the process")
    world.cluster.offline_journal("verify").must_be(FAILED)


def a_damaged_journal_is_refused_and_saved(world: World) -> None:
    cluster = world.cluster
    expect(cluster.units.stop(CONTROLLER) == 0, "it stops when it is asked to")
    cluster.offline_journal("verify").must_be(DONE)
    database = cluster.data_directory() / "coordination.sqlite"
    good = shutil.copy(database, world.directory / "good.sqlite")
    damaged = damage(database)
    words = [f"record {damaged}", f"good up to record {damaged - 1}", "holdfast journal export"]
    verdict = cluster.offline_journal("verify").must_be(FAILED, *words)
    refusal = cluster.try_second_controller().must_be(FAILED, f"record {damaged}", "holdfast journal")
    expect("Fatal" not in refusal.error and "\n" not in verdict.error.strip(), "one clear line, not a crash")
    exported = world.directory / "good.jsonl"
    cluster.offline_journal("export", exported).must_be(DONE, f"up to {damaged - 1}")
    expect(len(exported.read_text().splitlines()) == damaged - 1, "the good records are saved")
    # With the journal as it was, everything goes on.
    shutil.copy(good, database)
    cluster.start_controller()
    world.wait_for_orders(EAST)
    world.wait_until_movable()


def a_backup_proves_itself(world: World) -> Path:
    """Without any controller."""
    tool, backup = world.cluster.tool, world.directory / "control-plane.backup"
    world.operate("backup", backup).must_be(DONE, "is valid")
    tool.try_offline("backup", "verify", backup).must_be(DONE, "controllers: c1")
    world.operate("backup", backup).must_be(FAILED, "exists")
    damaged = world.directory / "damaged.backup"
    damaged.write_bytes(backup.read_bytes().replace(b'"first"', b'"worst"', 1))
    tool.try_offline("backup", "verify", damaged).must_be(FAILED, "is damaged")
    world.cluster.restore(backup).must_be(REFUSED, "holds a store already")
    return backup


def a_restored_controller_asks_where_all_is(world: World, plan: str, backup: Path, copy: hooks.Hook) -> None:
    """The backup is old: after it the application is moved, by a runbook whose hook the agents remember, and its plan is changed."""
    cluster, moved = world.cluster, time.time()
    world.order("switchover", APPLICATION, "--to", WEST.name).must_be(DONE)
    world.expect_move(WEST, moved)
    expect(copy.runs == 1, f"the hook ran once: {copy.runs}")
    apply(world, plan, "3s")

    cluster.kill_controller()
    shutil.rmtree(cluster.data_directory())
    world.wait_until_fenced(WEST)
    cluster.restore(backup).must_be(DONE, f"holdfast declare {APPLICATION} --active REGION")
    world.journal.begin_anew()
    restored = time.time()
    cluster.start_controller()

    # Until an operator answers, no region takes writes and nothing moves, although the backup says which one was active.
    world.record("incident.opened", matches=lambda one: "was restored" in one["title"])
    world.record("notification.delivered", matches=lambda one: "say which region is active" in one["title"])
    world.order("failover", APPLICATION, "--to", WEST.name).must_be(REFUSED, "restored", "holdfast declare")
    world.operate("status").must_be(DONE, "not declared since the restore", "holdfast declare")
    world.wait_until_connected()
    for region in SERVING:
        world.expect_fenced(region, restored)
    expect(world.dig() and not world.names.changed_to(EAST, restored), "DNS is left as it is")


def with_the_answer_all_goes_on(world: World, plan: str, copy: hooks.Hook) -> None:
    """Under an epoch above all that agents and name servers have seen, also those that the backup has never heard of."""
    began = time.time()
    declare = ("declare", APPLICATION, "--active")
    world.order(*declare, "eu-west-1").must_be(USAGE, "cannot be active")
    world.order("freeze", reason="wait").must_be(DONE)
    world.order(*declare, WEST.name).must_be(REFUSED, "frozen", "holdfast unfreeze")
    world.order("unfreeze", reason="go on").must_be(DONE)
    world.order(*declare, WEST.name, reason="orders were taken there").must_be(DONE, "when all earlier leases")
    world.wait_for_orders(WEST)
    world.order(*declare, EAST.name).must_be(REFUSED, "no declaration is needed")
    commit = world.record("failover.epochCommitted")
    expect("orders were taken there" in str(commit), f"the journal says who said it, and why: {commit}")
    epoch = world.application()["epoch"]
    expect(epoch > 2, f"the epoch is above those that the backup does not know: {epoch}")
    world.wait_for("DNS to say so", lambda: world.token() == f"v=1;app={APPLICATION};epoch={epoch};region={WEST.name}")
    expect(not world.names.changed_to(EAST, began), "DNS never led back")
    world.record("incident.resolved", since=began)

    # Agents take assignments and orders again, although they have seen later ones than the backup knows.
    world.wait_until_well(WEST)
    apply(world, plan, "4s")
    back = time.time()
    world.order("switchover", APPLICATION, "--to", EAST.name).must_be(DONE)
    world.expect_move(EAST, back)
    expect(copy.runs == 2, f"the hook ran again: {copy.runs}")


def apply(world: World, plan: str, timeout: str) -> None:
    """The plan with another time of its check."""
    text = changed(plan, "    timeout: 2s\n    critical", f"    timeout: {timeout}\n    critical")
    world.order("plan", "apply", world.cluster.plan_file(text)).must_be(DONE)
    world.wait_until_movable()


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
