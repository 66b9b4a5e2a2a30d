"""Once approved, a drill moves the application and its PostgreSQL to the standby and back without losing a write.

If the standby fails while serving, the application returns by an ordinary failover, and the drill ends early.
"""

import time
from datetime import UTC, datetime, timedelta
from itertools import pairwise
from pathlib import Path
from typing import Any

from testbed.clients.orders import orders
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import changed, with_planned_moves, with_promotion
from testbed.clusters.printshop.postgres import Postgres, begin, looked_at
from testbed.clusters.printshop.world import World
from testbed.hosts.regions import APPLICATION, EAST, WEST, WITNESS
from testbed.support.answer import DONE, expect

SECONDS = 65
SCHEDULED, ORDERED = "scheduled", "ordered"


def run(testbed: World) -> None:
    postgres = begin(testbed, with_drills(with_planned_moves(with_promotion(looked_at(PLAN)))))
    taken = postgres.start_customer("customer", WITNESS, EAST, WEST)
    testbed.wait_for("orders to be taken", lambda: len(orders(taken)) > 100)
    testbed.prove(nothing_moves_until_operators_agree)
    testbed.prove(it_moves_there_and_back_and_loses_no_write, postgres, taken)
    testbed.prove(a_failure_of_the_standby_cuts_it_short, taken)


def with_drills(plan: str) -> str:
    """One drill is due shortly. The other is manual, and stays for the default duration."""
    drills = f"""
drills:
  {SCHEDULED}: {{scenario: switchover, every: 2m, window: "{hours(-1, 11)}", stay: 15s}}
  {ORDERED}: {{scenario: switchover, every: 365d, window: "{hours(12, 22)}", approval: false}}
"""
    return changed(plan, "\ncommunications:\n", f"{drills}\ncommunications:\n")


def hours(first: int, last: int) -> str:
    """A daily window whose start and end are given in hours from now."""
    now = datetime.now(UTC)
    return "-".join(f"{now + timedelta(hours=hour):%H:%M}" for hour in (first, last))


def nothing_moves_until_operators_agree(testbed: World) -> None:
    testbed.wait_for("the drill to be due", lambda: "waits: no one has agreed yet" in testbed.operate("drill", "list").text)
    testbed.expect_unmoved(EAST, 0)


def it_moves_there_and_back_and_loses_no_write(testbed: World, postgres: Postgres, taken: Path) -> None:
    agreed = time.time()
    testbed.order("approve", testbed.ask("status")["questions"][0]["id"]).must_be(DONE)
    testbed.expect_move(WEST, agreed)
    away = time.time()
    expect(drill(testbed, SCHEDULED).get("away") == WEST.name, "operators see where it is")
    testbed.wait_for("orders to be taken there", lambda: orders(taken)[-1].asked > away)
    testbed.expect_move(EAST, away)
    expect(drill(testbed, SCHEDULED)["last"]["outcome"] == "succeeded", "the drill has succeeded")
    alarms = testbed.journal.all("notification.delivered", lambda one: not one["title"].startswith("Drill: "))
    expect(not alarms, f"no message looks like an emergency: {alarms}")
    noted = orders(taken)
    lost = {one.number for one in noted} - postgres.kept(EAST)
    expect(not lost, f"every write that was confirmed is at home: {sorted(lost)[:3]}")
    breaks = sorted(after.taken - before.taken for before, after in pairwise(noted))[-2:]
    print(f"none of {len(noted)} orders is lost; the longest breaks were {breaks[0]:.2f} s and {breaks[1]:.2f} s")


def a_failure_of_the_standby_cuts_it_short(testbed: World, taken: Path) -> None:
    testbed.wait_for("all to be well for a drill", lambda: not drill(testbed, ORDERED)["obstacles"])
    began = time.time()
    testbed.order("drill", "run", APPLICATION, ORDERED).must_be(DONE)
    testbed.expect_move(WEST, began)
    testbed.wait_for("home to be ready", lambda: testbed.dry_run("failback").code == DONE)
    killed = time.time()
    testbed.cluster.kill_region(WEST)
    testbed.expect_move(EAST, killed)
    committed, moved = testbed.recorded("failover.epochCommitted", killed)
    expect("scenario" in moved["cause"], f"the plan's own scenario brings it home: {moved}")
    ended = drill(testbed, ORDERED)
    expect(ended["last"]["outcome"] == "aborted" and "away" not in ended, f"the drill is cut short: {ended}")
    first = testbed.wait_for("orders to be taken at home", lambda: next((one for one in orders(taken) if one.asked > committed), None))
    print(f"orders are taken at home {first.taken - killed:.2f} s after the standby is lost")


def drill(testbed: World, name: str) -> dict[str, Any]:
    """What `holdfast drill list` shows of it."""
    return next(one for one in testbed.ask("drill", "list") if one["drill"] == name)
