"""Failover of a region with many active applications: the recovery time of each, and their order."""

import argparse
import json
import sys
import time
from collections.abc import Callable
from datetime import datetime
from typing import Any

from testbed.bench import alone, fleet
from testbed.bench.runs import apart, spread
from testbed.hosts.regions import EAST, WEST

# As controllers do by default.
AT_ONCE = 5

STAGES = {"verdict": "verdict", "proposal": "proposal", "epoch": "new epoch", "fence": "fence open",
          "dns": "DNS changed, runbook ended", "serves": "serves (fence and DNS)"}
RECORDS = {"failover.verdictTaken": "verdict", "failover.proposalOpened": "proposal", "failover.epochCommitted": "epoch"}

Facts = dict[str, Any]


def add_command(commands: Any) -> None:
    command = commands.add_parser("many", help="regional failover of many applications, compared with a single one")
    fleet.add_options(command)
    command.add_argument("--at-once", type=fleet.positive, default=AT_ONCE,
                         help="most_simultaneous_failovers; any number above --applications lifts the limit")
    command.set_defaults(measure=compare)


def compare(chosen: argparse.Namespace) -> tuple[Facts, Callable[[Facts], None]]:
    one, many = (apart(chosen, "many.py", "--applications", count, "--every", chosen.every, "--at-once", chosen.at_once)
                 for count in (1, chosen.applications))
    ratio = many["stages"]["serves"]["max"] / one["stages"]["serves"]["max"]
    return many | {"at_once": chosen.at_once, "baseline": one, "ratio": round(ratio, 2)}, show


def show(facts: Facts) -> None:
    print(f"\nthe region of {facts['applications']} applications dies; at most {facts['at_once']} move at a time\n"
          f"  {'seconds from the kill':<30}{'one alone':>10}{'first':>10}{'median':>10}{'last':>10}")
    for stage, title in STAGES.items():
        figures = [facts["baseline"]["stages"][stage]["max"], *(facts["stages"][stage][key] for key in ("min", "median", "max"))]
        print(f"  {title:<30}" + "".join(f"{figure:10.2f}" for figure in figures))
    print(f"the last takes {facts['ratio']:.2f} times as long as one alone; {facts['too_early']} went before their turn\n"
          f"{facts['records']} journal records, {facts['elections']} elections, {facts['closed_proposals']} proposals given up")


def measure(lab: Any, applications: int, every: str, at_once: int) -> Facts:
    lab.cluster.store = lambda seat: lab.store(seat) | {"most_simultaneous_failovers": at_once}
    priorities = fleet.prepare(lab, applications, every)
    killed = time.time()
    lab.kill(EAST)
    # The lab's shop moves too.
    ends = lab.wait("all applications to run elsewhere", fleet.PATIENCE, lambda: all_moved(lab, killed, applications + 1))
    lab.wait("all fences to open", fleet.PATIENCE, lambda: fence_openings(lab).keys() >= priorities.keys())
    events = [event for event in lab.journal.events if event[0] > killed]
    times = stage_times(events)
    times["fence"] = fence_openings(lab)
    times["serves"] = {name: max(times["fence"][name], times["dns"][name]) for name in priorities}
    moved = [priorities[name] for name in times["epoch"] if name in priorities]
    kinds = [kind for _, kind, _ in events]
    return {"applications": len(priorities), "first": round(ends[0] - killed, 1), "last": round(ends[-1] - killed, 1),
            "too_early": sum(priority >= place + at_once for place, priority in enumerate(moved)),
            "stages": {stage: spread([round(times[stage][name] - killed, 3) for name in priorities]) for stage in STAGES},
            "records": len(events), "elections": kinds.count("controllers.leaderElected"),
            "closed_proposals": kinds.count("failover.proposalClosed")}


def stage_times(events: list[tuple[float, str, Facts]]) -> dict[str, dict[str, float]]:
    """When the leader first decided each stage, by application, in the journal's order."""
    times: dict[str, dict[str, float]] = {stage: {} for stage in STAGES}
    for at, kind, fields in events:
        if kind == "execution.ended" and fields["outcome"] == "succeeded":
            times["dns"].setdefault(fields["execution"].rpartition("-")[0], at)
        elif kind in RECORDS and (RECORDS[kind] != "verdict" or fields["verdict"] in ("failed", "unreachable")):
            times[RECORDS[kind]].setdefault(fields["application"], at)
    return times


def fence_openings(lab: Any) -> dict[str, float]:
    """When each application's fence last opened in the standby region."""
    lines = (line for agent in WEST.agents for line in (lab.units.logs / f"{agent}.log").read_text().splitlines())
    entries = (json.loads(line) for line in lines if '"fence lifted"' in line and line.endswith("}"))
    return {entry["application"]: datetime.fromisoformat(entry["at"]).timestamp() for entry in entries}


def all_moved(lab: Any, since: float, number: int) -> list[float] | None:
    ends = [at for at, kind, fields in lab.journal.events
            if kind == "execution.ended" and at > since and fields["outcome"] == "succeeded"]
    return ends if len(ends) >= number else None


def main() -> int:
    options = alone.options()
    fleet.add_options(options)
    options.add_argument("--at-once", type=int, default=AT_ONCE)
    chosen = options.parse_args()
    return alone.tell(chosen.binaries, lambda lab: measure(lab, chosen.applications, chosen.every, chosen.at_once))


if __name__ == "__main__":
    sys.exit(main())
