"""One failover: the seconds from the kill."""

import sys
import time

from testbed.bench import alone
from testbed.suites.lab.lab import SEATS
from testbed.bench.moments import moments
from testbed.bench.times import TIMES
from testbed.hosts.regions import EAST, WEST


def measure(lab, times):
    times.prepare(lab)
    lab.begin(times.plan(), leader=SEATS[0])
    killed = time.time()
    lab.kill(EAST)
    dns = lab.expect_move(WEST, killed)
    orders = next(probe.runs[-1].first_given for probe in lab.writers.counters if probe.region is WEST)
    return {name: round(at - killed, 3) for name, at in (moments(lab, killed) | {"dns": dns, "orders": orders}).items()}


def main():
    options = alone.options()
    options.add_argument("--times", choices=list(TIMES), required=True)
    chosen = options.parse_args()
    return alone.tell(chosen.binaries, lambda lab: measure(lab, TIMES[chosen.times]))


if __name__ == "__main__":
    sys.exit(main())
