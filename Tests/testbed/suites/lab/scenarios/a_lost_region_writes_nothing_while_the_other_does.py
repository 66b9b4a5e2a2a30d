"""The healthy active region is partitioned; later its successor dies with the leader. Both fail over (F1, F2, F13).

A region that comes back stays fenced.
"""

import time

from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import changed
from testbed.hosts.regions import EAST, WEST
from testbed.suites.lab.lab import SEATS, Lab
from testbed.support.answer import DONE, expect

SECONDS = 110
# In seconds: below the plan's `silence_after` and `confirm`, and below a lease.
SHORT = 1


def run(lab: Lab) -> None:
    # Automatic failovers follow in quick succession here.
    lab.begin(changed(PLAN, "  recover: 4s\n", "  recover: 4s\n  cool_down: 1s\n"), leader=SEATS[1])
    lab.prove(a_short_cut_changes_nothing)
    lab.prove(a_long_one_ends_all_writes_before_the_epoch_moves)
    lab.prove(a_region_that_dies_with_the_leader_is_failed_over)


def a_short_cut_changes_nothing(lab: Lab) -> None:
    cut = time.time()
    lab.wan.cut(EAST)
    lab.go_on(SHORT)
    lab.wan.join(EAST)
    lab.wait_until_connected()
    lab.wait_until_well(EAST)
    lab.expect_open(EAST, cut)
    lab.expect_unmoved(EAST, cut)


def a_long_one_ends_all_writes_before_the_epoch_moves(lab: Lab) -> None:
    cut = time.time()
    lab.wan.cut(EAST)
    lab.expect_move(WEST, cut)
    committed, _ = lab.recorded("failover.epochCommitted", cut)
    last = lab.writers.last_taken(EAST)
    expect(last < committed, f"the last write in the east was asked for {last - cut:.2f} s after the cut, the epoch moved after "
           f"{committed - cut:.2f} s")
    lab.wan.join(EAST)
    lab.wait_until_well(WEST)
    lab.expect_fenced(EAST, committed)
    expect(lab.last_epoch() == 2, "it does not go back by itself")


def a_region_that_dies_with_the_leader_is_failed_over(lab: Lab) -> None:
    """An etcd member dies too."""
    lab.make_lead(SEATS[1])
    lab.wait_until_movable()
    killed = time.time()
    lab.kill(WEST)
    dead = time.time()
    lab.expect_move(EAST, killed)
    expect(lab.wait_for_leader() in (SEATS[0].id, SEATS[2].id), "another one leads")
    # A client that tries the dead one first falls back to the next.
    lab.operate("status").must_be(DONE, EAST.name)
    lab.heal()
    lab.wait_until_well(EAST)
    lab.expect_fenced(WEST, dead)
    expect(lab.last_epoch() == 3, "it does not go back by itself")
    lab.wait_until_movable()
