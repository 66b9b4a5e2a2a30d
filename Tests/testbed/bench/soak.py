"""A healthy cluster under packet loss, jitter, CPU load and maintenance: does it fail over, close a fence or restart a server?"""

import argparse
import os
import sys
import time
from collections.abc import Callable
from typing import Any

from testbed.bench import alone, maintenance, overload
from testbed.bench.permission import PermissionWatch
from testbed.bench.runs import apart
from testbed.bench.supervised import Supervised
from testbed.bench.times import TIMES
from testbed.clients.orders import orders
from testbed.hosts.regions import APPLICATION, EAST, WEST
from testbed.suites.lab.lab import Lab
from testbed.support.programs import DEADLINE

OPTIONS = ("times", "seconds", "loss", "jitter", "load")
FIGURES = overload.FIGURES | maintenance.FIGURES | {
    "proposals": "proposals to move", "verdicts": "verdicts other than healthy", "incidents": "incidents",
    "elections": "leader elections", "packets": "packets between regions", "dropped": "of which dropped",
}


def add_command(commands: Any) -> None:
    one = commands.add_parser("soak", help="false failovers, fence closings and restarts under packet loss, load and maintenance")
    add_options(one)
    one.set_defaults(measure=measure)


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--times", choices=list(TIMES), default="init")
    parser.add_argument("--seconds", type=overload.between(1, 14_400), default=3600, metavar="N")
    parser.add_argument("--loss", type=overload.between(0, 50), default=2, metavar="PERCENT", help="packet loss in each direction")
    parser.add_argument("--jitter", type=overload.between(0, 1000), default=30, metavar="MS", help="maximum one-way jitter")
    parser.add_argument("--load", type=overload.between(0, 64), default=4, metavar="N",
                        help="number of busy loops, at the priority of the cluster's programs")


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    return apart(chosen, "soak.py", *(f"--{name}={getattr(chosen, name)}" for name in OPTIONS)), report


def report(facts: dict[str, Any]) -> None:
    print(f"\n{TIMES[facts['times']].words}\n{facts['seconds']} s with {facts['loss']} % packet loss, "
          f"up to {facts['jitter']} ms of jitter and {facts['load']} busy loops")
    for name, words in FIGURES.items():
        if name in facts:
            print(f"  {words:<50}{'unknown' if facts[name] is None else facts[name]:>10}")
    for finding in facts["findings"]:
        print(f"  {finding}")


# Within the namespaces


def run(lab: Lab, chosen: argparse.Namespace) -> dict[str, Any]:
    times = TIMES[chosen.times]
    times.prepare(lab)
    servers = Supervised(lab, times)
    lab.watch_until_ready()
    routine = maintenance.Maintenance(servers)
    client = servers.start_customer("client", EAST, EAST, WEST)
    lab.wait_for("the client to write", lambda: orders(client))
    before, began = overload.closings_counted(), time.time()
    with PermissionWatch(EAST.network, f"holdfast_{APPLICATION}") as permission, routine.running(chosen.seconds):
        disturbance = disturb(lab, chosen)
    ended = time.time()
    lab.wait_for("a write after the soak", lambda: orders(client)[-1].asked > ended)
    lab.expect_safe()
    after = overload.closings_counted()
    facts: dict[str, Any] = {name: getattr(chosen, name) for name in OPTIONS} | {
        "closings_counted": None if before is None or after is None else after - before,
        "failovers": lab.application()["epoch"] - 1,
    } | disturbance | permission.figures() | overload.writes([client], began, ended) | journalled(lab, began)
    facts["findings"] += [f"after {at - began:.0f} s: an agent restarted a server" for at in servers.agent_restarts()[:1]]
    facts["findings"] += routine.failures[:1]
    return facts | routine.figures(client, began)


def disturb(lab: Lab, chosen: argparse.Namespace) -> dict[str, float]:
    """Returns the evidence that the faults took effect."""
    loops = [f"busy-{number}" for number in range(chosen.load)]
    for name in loops:
        lab.units.add(name, EAST, ["bash", "-c", f"while ((SECONDS < {chosen.seconds + DEADLINE})); do :; done"])
        lab.units.start(name)
    packets = lab.wan.report()["packets"]
    lab.wan.drop(chosen.loss)
    lab.wan.add_jitter(chosen.jitter)
    load, end = 0.0, time.monotonic() + chosen.seconds
    while time.monotonic() < end:
        lab.go_on(1)
        load = max(load, os.getloadavg()[0])
    lab.units.kill(*loops)
    facts = {"load_average": round(load, 1), "dropped": lab.wan.dropped(), "packets": lab.wan.report()["packets"] - packets}
    lab.wan.heal()
    return facts


def journalled(lab: Lab, began: float) -> dict[str, Any]:
    """Counts the near misses, and quotes the first of each kind."""
    kinds = {"proposals": "failover.proposalOpened", "verdicts": "failover.verdictTaken", "incidents": "incident.opened",
             "elections": "controllers.leaderElected"}
    found = {name: [f"after {at - began:.0f} s: {kind} {str(fields)[:300]}" for at, kind, fields in lab.journal.events
                    if at >= began and kind == wanted and fields.get("verdict") != "healthy"] for name, wanted in kinds.items()}
    return {**{name: len(lines) for name, lines in found.items()}, "findings": [lines[0] for lines in found.values() if lines]}


def main() -> int:
    options = alone.options()
    add_options(options)
    chosen = options.parse_args()
    return alone.tell(chosen.binaries, lambda lab: run(lab, chosen))


if __name__ == "__main__":
    sys.exit(main())
