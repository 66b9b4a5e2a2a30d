"""Controllers, members of etcd and agents are restarted one after another, and a lost controller is replaced: no fence closes.

A region that fails right afterwards is failed over all the same.
"""

import time

from testbed.clusters.printshop.cluster import PLAN, Seat
from testbed.clusters.printshop.world import LONG_LEASE
from testbed.hosts.regions import AGENTS, EAST, REGIONS, WEST
from testbed.suites.lab.etcd import Etcd
from testbed.suites.lab.lab import CONTROLLER_RESTART, SEATS, Lab
from testbed.support.answer import DONE, expect
from testbed.support.programs import Failure

SECONDS = 200
LOST = SEATS[1]
NEW = Seat("c4", LOST.region)


def run(lab: Lab) -> None:
    lab.begin(lab.with_long_leases(PLAN))
    for seat in SEATS:
        wait_until_ready(lab, seat)
    lab.prove(controllers_are_restarted)
    lab.prove(members_of_etcd_are_restarted)
    lab.prove(agents_are_restarted)
    lab.prove(a_lost_controller_is_replaced)
    lab.prove(a_failure_afterwards_is_not_missed)


def controllers_are_restarted(lab: Lab) -> None:
    """The first one is down for longer than a lease."""
    began = time.time()
    for seat, away in zip(SEATS, (LONG_LEASE + 2, 0, 0), strict=True):
        stop(lab, seat.id)
        lab.go_on(away)
        lab.cluster.start_controller(seat.id)
        wait_until_ready(lab, seat)
        lab.expect_serving(EAST, began)
        lab.expect_calm(EAST, began)


def members_of_etcd_are_restarted(lab: Lab) -> None:
    began = time.time()
    for region in REGIONS:
        lab.units.stop(Etcd.name(region))
        lab.units.start(Etcd.name(region))
        lab.etcd.wait_for_leader()
        lab.wait_for_leader()
        lab.expect_serving(EAST, began)
        lab.expect_calm(EAST, began)


def agents_are_restarted(lab: Lab) -> None:
    began = time.time()
    for agent in AGENTS:
        stop(lab, agent)
        lab.units.start(agent)
        lab.wait_until_connected()
        lab.expect_calm(EAST, began)


def a_lost_controller_is_replaced(lab: Lab) -> None:
    """Its host is lost for good; another one takes its place by the joint change."""
    began = time.time()
    lab.units.kill(LOST.id)
    lab.wait_for_leader(besides=LOST.id)
    add(lab, NEW)
    lab.wait_for("c4 to answer", lambda: asked(lab) is not None)
    lab.order("controllers", "replace", LOST.id, NEW.id).must_be(DONE)
    lab.wait_for("the change to be complete", lambda: roles(lab) == {"c1": "member", "c3": "member", "c4": "member"})
    # Operators may correctly be warned meanwhile that one more failure would close the fences.
    lab.expect_serving(EAST, began)
    lab.expect_unmoved(EAST, began)


def a_failure_afterwards_is_not_missed(lab: Lab) -> None:
    """The region fails over once its guardians' handover grants are known to be superseded."""
    lab.wait_for("a move that waits for nothing", lambda: has_nothing_to_wait_for(lab))
    killed = time.time()
    lab.kill(EAST)
    lab.expect_move(WEST, killed)


def stop(lab: Lab, name: str) -> None:
    code = lab.units.stop(name)
    expect(code == 0, f"{name} stops with 0, not {code}")


def wait_until_ready(lab: Lab, seat: Seat) -> None:
    lab.wait_for(f"{seat.id} to be ready", lambda: is_ready(lab, seat))


def is_ready(lab: Lab, seat: Seat) -> bool:
    """Whether it reports that it is safe to restart another one."""
    try:
        return lab.cluster.ask(seat, "status")["waitsFor"] == []
    except Failure:
        return False


def has_nothing_to_wait_for(lab: Lab) -> bool:
    dry = lab.dry_run()
    return dry.code == DONE and "longestWait" not in dry.text


def add(lab: Lab, seat: Seat) -> None:
    """A new controller where the lost one was, with files of its own."""
    cluster = lab.cluster
    cluster.authority.issue("controller", seat.id, ip=seat.region.address)
    cluster.write_controller_file(seat.id, seat, seat.address)
    cluster.write_operator_file(f"operator-{seat.id}", [seat.address])
    cluster.data_directory(seat.id).mkdir(parents=True)
    cluster.units.add(seat.id, seat.region, cluster.controller_command(seat.id))
    cluster.units.named(seat.id).restart_after = CONTROLLER_RESTART
    cluster.seats = [one for one in cluster.seats if one is not LOST] + [seat]
    cluster.start_controller(seat.id)


def asked(lab: Lab) -> dict | None:
    """The new controller's view of the controllers; None while it does not respond."""
    return next((answer for one, answer in lab.cluster.answers("controllers", "list") if one is NEW), None)


def roles(lab: Lab) -> dict[str, str]:
    answer = asked(lab) or {"controllers": []}
    return {one["id"]: one["role"] for one in answer["controllers"] if one["role"] != "outside"}
