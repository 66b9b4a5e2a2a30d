"""What each controller, each member of etcd and an agent of the active region use while nothing happens."""

import os
import sys
import time

from testbed.bench import alone
from testbed.bench.crowd import Crowd
from testbed.suites.lab.lab import SEATS
from testbed.bench.usage import Usage
from testbed.hosts.regions import EAST, REGIONS

SETTLING = 10
# In seconds, for all agents to connect.
PATIENCE = 120
# What the members agree on: every write goes through it, and so does the renewal of a lease of etcd.
WRITES = "etcd_server_proposals_committed_total"


def add_crowd(lab, agents, seconds):
    """So many agents in all, with those that the lab has."""
    more = agents - sum(len(region.agents) for region in REGIONS)
    for place, region in enumerate(REGIONS):
        crowd = Crowd(lab, region, lab.cluster.addresses[0])
        for address in lab.cluster.addresses:
            crowd.report_to(address, len(range(place, more, len(REGIONS))), seconds)


def measure(lab, agents, seconds):
    lab.open_shop()
    add_crowd(lab, agents, PATIENCE + 2 * SETTLING + seconds)
    # The cluster's priority: on a saturated machine, it would otherwise starve the CLI that counts its agents.
    os.nice(-10)
    lab.wait("all agents to be connected", PATIENCE, lambda: lab.connected() == agents)
    time.sleep(SETTLING)
    watched = [lab.units.named(name) for name in [seat.id for seat in SEATS] + [lab.etcd.name(one) for one in REGIONS] + [EAST.agents[0]]]
    begin, before = time.monotonic(), {unit.name: Usage(unit.program) for unit in watched}
    writes = lab.etcd.figures(REGIONS[0])[WRITES]
    time.sleep(seconds)
    passed = time.monotonic() - begin
    written = lab.etcd.figures(REGIONS[0])[WRITES] - writes
    programs = {unit.name: Usage(unit.program).since(before[unit.name], passed) for unit in watched}
    lab.wait("all agents to be connected still", SETTLING, lambda: lab.connected() == agents)
    return {"agents": agents, "seconds": round(passed, 1), "leader": lab.wait_for_leader(), "programs": programs,
            "etcd_writes_a_second": round(written / passed, 2)}


def main():
    options = alone.options()
    options.add_argument("--agents", type=int, required=True)
    options.add_argument("--seconds", type=int, required=True)
    chosen = options.parse_args()
    return alone.tell(chosen.binaries, lambda lab: measure(lab, chosen.agents, chosen.seconds))


if __name__ == "__main__":
    sys.exit(main())
