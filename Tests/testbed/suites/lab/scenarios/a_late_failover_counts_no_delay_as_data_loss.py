"""The active region dies while etcd stalls for longer than the RPO. Its leases expire meanwhile, so the failover needs no operator."""

import time

from testbed.clients.orders import orders
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import with_promotion
from testbed.clusters.printshop.postgres import begin, looked_at
from testbed.hosts.regions import EAST, REGIONS, WEST
from testbed.suites.lab.lab import SEATS

SECONDS = 100
RPO = 20
STALL = 2 * RPO


def run(lab):
    lab.first = SEATS[-1]
    postgres = begin(lab, with_promotion(looked_at(PLAN, rpo=RPO)))
    east = postgres.start_customer("customer-east", EAST, EAST, first=0)
    west = postgres.start_customer("customer-west", WEST, WEST, first=1_000_000)
    lab.wait_for("orders to be taken", lambda: len(orders(east)) > 20)

    members = [lab.etcd.name(region) for region in REGIONS if region is not EAST]
    for member in members:
        lab.units.pause(member)
    lab.kill(EAST)
    time.sleep(STALL)
    resumed = time.time()
    for member in members:
        lab.units.resume(member)

    lab.expect_move(WEST, resumed)
    lab.wait_for("orders to be taken in the west", lambda: orders(west))
    lab.expect_safe()
