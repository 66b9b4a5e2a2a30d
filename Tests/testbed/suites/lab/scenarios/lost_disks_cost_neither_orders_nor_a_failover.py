"""The leader's disk fills and etcd members are lost: writes continue, and a dead region still fails over (F15)."""

import time

from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import changed
from testbed.clusters.printshop.world import LONG_LEASE
from testbed.hosts.regions import EAST, REGIONS, WEST, Region
from testbed.suites.lab.lab import SEATS, Lab

SECONDS = 150


def run(lab: Lab) -> None:
    lab.small_disks = [seat.id for seat in SEATS]
    # Automatic failovers follow in quick succession here.
    lab.begin(changed(lab.with_long_leases(PLAN), "  recover: 4s\n", "  recover: 4s\n  cool_down: 1s\n"))
    lab.prove(members_of_etcd_are_lost_and_replaced)
    lab.prove(a_region_that_dies_then_is_failed_over)
    lab.prove(a_full_disk_keeps_no_failover_waiting)


def members_of_etcd_are_lost_and_replaced(lab: Lab) -> None:
    """One is killed, another one loses its disk."""
    began = time.time()
    first = lab.wait_for("a leader of etcd", lambda: lab.etcd.leader)
    lab.units.kill(lab.etcd.name(first))
    lab.wait_for("another leader of etcd", lambda: lab.etcd.leader)
    lab.wait_for_leader()
    lab.units.start(lab.etcd.name(first))
    lab.etcd.wait_for_leader()

    lost = next(region for region in REGIONS if region is not EAST and region is not lab.etcd.leader)
    lab.etcd.lose_data(lost)
    lab.etcd.replace(lost)
    lab.etcd.wait_for_leader()
    expect_serving(lab, EAST, began)
    lab.expect_unmoved(EAST, began)


def a_region_that_dies_then_is_failed_over(lab: Lab) -> None:
    lab.wait_until_movable()
    killed = time.time()
    lab.kill(EAST)
    lab.expect_move(WEST, killed)
    lab.heal()
    lab.wait_until_well(WEST)
    lab.wait_until_movable()


def a_full_disk_keeps_no_failover_waiting(lab: Lab) -> None:
    began = time.time()
    lab.fill_disk(lab.wait_for_leader())
    expect_serving(lab, WEST, began)
    killed = time.time()
    lab.units.kill(*WEST.agents, f"shop-{WEST.name}")
    lab.expect_move(EAST, killed)


def expect_serving(lab: Lab, region: Region, since: float) -> None:
    """Also after any earlier lease has expired."""
    lab.wait_for_leader()
    lab.go_on(LONG_LEASE)
    lab.expect_serving(region, since)
