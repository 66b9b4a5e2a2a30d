"""A leader is stopped with its change of DNS on its way; it arrives when another leader has made its own (F3): BIND refuses."""

import time

from testbed.suites.lab.lab import SEATS
from testbed.hosts import network
from testbed.support.answer import expect
from testbed.hosts.regions import EAST, PRIMARY, WEST, WITNESS

# Longer than a packet of TCP without data: connections are made, and what is said on them does not arrive.
EMPTY = 64
REFUSAL = "prerequisite not satisfied"
SECONDS = 65


def run(lab):
    old = SEATS[1]
    lab.begin(leader=old)
    log = lab.units.logs / "named-primary.log"
    # Conditions alone are refused too: a controller asks so whether a wildcard answers for a record.
    refusals = log.read_text().count(REFUSAL)

    # What it says stays in its kernel, which says it again and again while the program is stopped.
    network.obstruct(WITNESS, f"input ip saddr {old.region.address} tcp dport 53 meta length > {EMPTY}")
    killed = time.time()
    lab.units.kill(*EAST.agents, f"shop-{EAST.name}")
    lab.wait_for("its change of DNS to be on its way", lambda: is_sending(old.region))
    lab.units.pause(old.id)
    lab.wait_for_leader(besides=old.id)
    lab.expect_move(WEST, killed)
    expect(is_sending(old.region), "the late change is still on its way")
    expect(log.read_text().count(REFUSAL) == refusals, "nothing was refused yet")
    before = lab.dig()

    network.clear(WITNESS)
    lab.wait_for("the late change to be refused", lambda: log.read_text().count(REFUSAL) > refusals)
    expect(lab.dig() == before, f"the name leads where the new leader has led it: {before}, then {lab.dig()}")
    lab.units.resume(old.id)
    lab.wait_for("the old leader to follow", lambda: follows(lab, old))
    expect(lab.dig() == before, f"name and token stay: {before}, then {lab.dig()}")


def follows(lab, seat):
    """Whether it says that another one leads."""
    return any(one is seat and answer.get("leader") not in (None, seat.id) for one, answer in lab.cluster.answers("status"))


def is_sending(region):
    """Whether something that was said to the zone's primary is not confirmed yet."""
    lines = network.inside(region, "ss", "-Htn", "state", "established", f"dst {PRIMARY}:53").splitlines()
    return any(int(line.split()[1]) > 0 for line in lines)
