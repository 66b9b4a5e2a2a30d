"""The active region dies with its PostgreSQL primary, whose standby has heard nothing for a while; customers order all the time."""

import time
from dataclasses import dataclass

from testbed.suites.lab.lab import SEATS
from testbed.hosts import network
from testbed.support.answer import expect
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.objectives import foretold_loss
from testbed.clients.orders import orders
from testbed.clusters.printshop.plans import with_promotion
from testbed.clusters.printshop.postgres import PORT, begin, looked_at
from testbed.hosts.regions import EAST, WEST

# In seconds: what the loss is said to cost at least. It is up to 2.5 s when the standby has everything.
BEHIND = 4
CUSTOMERS = 2
# Only orders from the west have such numbers.
WESTERN = 1_000_000 * (CUSTOMERS + 1)


@dataclass
class Loss:
    """What the primary had confirmed, and what of that is not in the server that took its place."""

    confirmed: list
    lost: list
    # When Holdfast was asked what the loss of the region would cost, and what it said, in seconds of writes.
    asked: float
    foretold: float

    def __str__(self):
        return f"{len(self.confirmed)} orders confirmed, {len(self.lost)} of them lost"


def lose_primary(lab, is_synchronous=False):
    lab.first = SEATS[-1]
    postgres = begin(lab, with_promotion(looked_at(PLAN)), is_synchronous)
    # They live and die with the region: what is confirmed to them may be nowhere else yet.
    east = [postgres.start_customer(f"customer-east-{number}", EAST, EAST, first=1_000_000 * number)
            for number in range(CUSTOMERS)]
    west = postgres.start_customer("customer-west", WEST, WEST, first=WESTERN)
    lab.wait_for("orders to be taken", lambda: all(len(orders(file)) > 20 for file in east))

    network.obstruct(WEST, f"input iifname eth0 tcp sport {PORT}")
    asked, foretold = lab.wait_for("the standby to be behind", lambda: great_loss(lab))
    killed = time.time()
    lab.kill(EAST)
    lab.expect_move(WEST, killed)
    first = lab.wait_for("orders to be taken in the west", lambda: orders(west))[0]
    committed, _ = lab.recorded("failover.epochCommitted", killed)
    expect(first.taken > committed, "the new side takes nothing before the epoch has moved")
    lab.expect_safe()
    print(f"the first order is taken in the west {first.taken - killed:.2f} s after the region is lost")
    print(f"each server was asked {min(probe.polls for probe in postgres.probes)} times whether it takes writes: never both")

    confirmed = [one for file in east for one in orders(file)]
    kept = postgres.kept(WEST)
    return Loss(confirmed, [one for one in confirmed if one.number not in kept], asked, foretold)


def great_loss(lab):
    """When it was asked for, and what was foretold, as soon as the standby is behind."""
    asked, foretold = time.time(), foretold_loss(lab)
    return (asked, foretold) if foretold and foretold > BEHIND else None
