"""The active region dies while etcd stalls for longer than the RPO. Its leases expire meanwhile, so the failover needs no operator.

The standby is behind by then, and the announced loss must cover the real one.
"""

import time

from testbed.clients.orders import orders
from testbed.clients.writes import Write
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import with_promotion
from testbed.clusters.printshop.postgres import PORT, begin, looked_at
from testbed.hosts import network
from testbed.hosts.regions import EAST, REGIONS, WEST
from testbed.suites.faults.history import expect_announced
from testbed.suites.lab.disaster import great_loss
from testbed.suites.lab.lab import SEATS
from testbed.support.answer import expect

SECONDS = 100
RPO = 30
STALL = RPO + 15


def run(lab):
    lab.first = SEATS[-1]
    postgres = begin(lab, with_promotion(looked_at(PLAN, rpo=RPO)))
    east = postgres.start_customer("customer-east", EAST, EAST, first=0)
    west = postgres.start_customer("customer-west", WEST, WEST, first=1_000_000)
    lab.wait_for("orders to be taken", lambda: len(orders(east)) > 20)
    network.obstruct(WEST, f"input iifname eth0 tcp sport {PORT}")
    lab.wait_for("the standby to be behind", lambda: great_loss(lab))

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

    kept = postgres.kept(WEST)
    lost = [Write(str(one.number), one.asked, one.taken, "taken") for one in orders(east) if one.number not in kept]
    expect(lost, "a standby that is behind lacks some orders")
    expect_announced(lost, "\n".join(str(event) for _, _, event in lab.journal.events))
