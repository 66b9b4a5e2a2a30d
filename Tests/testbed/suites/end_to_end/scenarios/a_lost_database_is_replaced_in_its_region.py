"""The PostgreSQL primary of a healthy region dies: the local spare takes over without data loss, and nothing else moves.

When the old server fails again, now as a standby, the same runbook repairs it, and no write fails.
"""

import time
from itertools import pairwise
from pathlib import Path

from testbed.clients.orders import Order, orders
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.postgres import PORT, Postgres
from testbed.clusters.printshop.spare import PORT as SPARE_PORT
from testbed.clusters.printshop.spare import Spare, begin_with_spare
from testbed.clusters.printshop.world import World
from testbed.hosts.regions import APPLICATION, EAST, WEST
from testbed.support.answer import REFUSED, expect

SECONDS = 55


def run(testbed: World) -> None:
    postgres, spare, taken = begin_with_spare(testbed, testbed.with_long_leases(PLAN))
    testbed.prove(the_spare_has_every_write_and_takes_the_next, postgres, spare, taken)
    testbed.prove(a_failed_standby_is_repaired_and_no_write_fails, postgres, taken)


def the_spare_has_every_write_and_takes_the_next(testbed: World, postgres: Postgres, spare: Spare, taken: Path) -> None:
    lost = time.time()
    postgres.lose(EAST)
    ended = testbed.record("execution.ended", since=lost)
    expect(ended["outcome"] == "succeeded", f"the runbook is done: {ended}")
    first = testbed.wait_for("orders to be taken again", lambda: after_a_failure(taken, lost))
    ports = [testbed.cluster.parameter_file(agent, "database-port").read_text() for agent in (*EAST.agents, *WEST.agents)]
    expect(ports == [f"{SPARE_PORT}\n"] * 2 + [f"{PORT}\n"] * 2, f"each host of the region is notified where its database is: {ports}")
    noted = {one.number for one in orders(taken)}
    expect(noted <= spare.kept(), "the spare has every write that was ever taken")
    testbed.wait_for("the standby far away to follow it", lambda: noted <= postgres.kept(WEST))
    testbed.wait_for("the old server to follow it", lambda: noted <= postgres.kept(EAST))
    expect(postgres.state(EAST) == "standby", "the old server takes no writes")
    print(f"orders are taken again {first.taken - lost:.2f} s after the database is lost, and none of {len(noted)} is")


def a_failed_standby_is_repaired_and_no_write_fails(testbed: World, postgres: Postgres, taken: Path) -> None:
    testbed.wait_until_well(EAST)
    began = time.time()
    postgres.lose(EAST)
    ended = testbed.record("execution.ended", since=began)
    expect(ended["outcome"] == "succeeded", f"the runbook repairs the standby: {ended}")
    expect(postgres.state(EAST) == "standby", "the old server follows the spare again")
    failed = after_a_failure(taken, began)
    expect(not failed, f"no write fails meanwhile, but one did before {failed}")
    expect(not testbed.journal.all("failover.proposalOpened"), "the region stays where it is")
    testbed.order("switchover", APPLICATION, "--dry-run").must_be(REFUSED, "swap their names")


def after_a_failure(taken: Path, since: float) -> Order | None:
    """The first accepted write after a failed one. Writes are numbered consecutively, including failures."""
    return next((after for before, after in pairwise(orders(taken)) if after.asked > since and after.number > before.number + 1), None)
