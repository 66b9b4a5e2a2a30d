"""Links, quorums and clocks fail while the active region stays healthy: nothing moves, and operation resumes (F4, F5, F7)."""

import time

from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.world import LONG_LEASE
from testbed.hosts import network
from testbed.hosts.regions import CONTROLLER_PORT, EAST, WEST, WITNESS
from testbed.suites.lab.clock import Clock
from testbed.suites.lab.etcd import CLIENT_PORT, PEER_PORT, Etcd
from testbed.suites.lab.lab import SEATS, Lab
from testbed.support.answer import NO_LEADER, expect

SECONDS = 250
# In seconds: longer than it takes to judge a region.
JUDGED = 10
CUTS = [(EAST, WITNESS), (WITNESS, EAST), (EAST, WEST), (WEST, WITNESS)]
STEP = 60


def run(lab: Lab) -> None:
    lab.begin(lab.with_long_leases(PLAN), leader=SEATS[2])
    lab.prove(a_leader_without_its_uplink_is_replaced)
    lab.prove(cuts_of_one_direction_move_nothing)
    lab.prove(without_a_majority_writes_continue_and_nothing_moves)
    # Runs last: the guardian's later records have timestamps from its own clock.
    lab.prove(a_stepped_clock_fences_for_a_moment_at_most)
    expect(lab.last_epoch() == 1, "no epoch has ever moved")


def a_leader_without_its_uplink_is_replaced(lab: Lab) -> None:
    """Everything looks dead from there."""
    old, cut = lab.wait_for_leader(), time.time()
    # The controller and its etcd; the region's agents still reach the other controllers.
    ports = f"{{ {CONTROLLER_PORT}, {CLIENT_PORT}, {PEER_PORT} }}"
    network.obstruct(WITNESS, f"input iifname eth0 tcp dport {ports}", f"output oifname eth0 tcp sport {ports}",
                     f"output oifname eth0 tcp dport {{ {CLIENT_PORT}, {PEER_PORT} }}")
    lab.wait_for_leader(besides=old)
    lab.go_on(JUDGED)
    network.clear(WITNESS)
    # The same for the whole region, name server and all.
    lab.wan.cut(WITNESS)
    lab.go_on(JUDGED)
    lab.expect_serving(EAST, cut)
    lab.wan.join()
    lab.wait_until_well(EAST)
    lab.expect_unmoved(EAST, cut)


def cuts_of_one_direction_move_nothing(lab: Lab) -> None:
    """Each side sees a different part of the cluster."""
    began = time.time()
    for source, target in CUTS:
        lab.wan.cut(source, target, is_one_way=True)
        lab.go_on(JUDGED)
        lab.wan.join()
        lab.wait_for_leader()
    lab.wait_until_well(EAST)
    lab.expect_unmoved(EAST, began)


def without_a_majority_writes_continue_and_nothing_moves(lab: Lab) -> None:
    leader, began = lab.wait_for_leader(), time.time()
    left = next(seat for seat in SEATS if seat.id != leader and seat.region is not EAST)
    lab.units.kill(*(name for seat in SEATS if seat is not left for name in (seat.id, Etcd.name(seat.region))))
    lab.go_on(LONG_LEASE + 2)
    ask = lab.cluster.tool.try_once
    ask("freeze", "--reason", "no controller leads").must_be(NO_LEADER)
    ask("status").must_be(NO_LEADER, "no leader", "the coordination store does not answer", f"last leader: {leader}")
    # A controller that starts now waits and says so.
    lab.cluster.start_controller(SEATS[0].id)
    lab.wait_for("c1 to say what it waits for", lambda: "waits for the coordination store" in ask("status").error)
    lab.expect_serving(EAST, began)
    # And now the active region really dies.
    lab.units.kill(*EAST.agents, f"shop-{EAST.name}")
    lab.go_on(JUDGED)
    lab.heal()
    lab.wait_for_leader()
    lab.wait_until_well(EAST)
    lab.expect_unmoved(EAST, began)


def a_stepped_clock_fences_for_a_moment_at_most(lab: Lab) -> None:
    """A forward step of the guardian's clock closes the fence, which reopens automatically. The leader's clock has no effect."""
    name = EAST.agents[0]
    guardian, leader = Clock(lab.units, name), Clock(lab.units, lab.wait_for_leader())
    guardian.wear()
    leader.wear()
    lab.wait_until_connected()
    lab.wait_until_well(EAST)
    closed, began = closings(lab), time.time()
    guardian.step(STEP)
    lab.wait_for("the fence to close", lambda: closings(lab) > closed)
    lab.wait_for("the fence to open", lambda: lab.fence_is_open(EAST))
    lab.wait_for_orders(EAST)
    guardian.step(0)

    closed = closings(lab)
    for seconds in (STEP, -STEP):
        leader.step(seconds)
        lab.go_on(JUDGED)
    expect(closings(lab) == closed, "no other step closes it")
    lab.wait_until_well(EAST)
    lab.expect_unmoved(EAST, began)


def closings(lab: Lab) -> int:
    return len(lab.units.said(EAST.agents[0], "fenced"))
