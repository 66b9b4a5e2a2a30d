"""A planned move of a PostgreSQL primary under write load: how long writes pause, and what is lost."""

import argparse
import random
import sys
import time
from collections.abc import Callable
from itertools import combinations
from typing import Any

from testbed.bench import alone
from testbed.bench.overload import between
from testbed.bench.postgres import NUMBERS, lead_etcd_from, taken
from testbed.bench.runs import apart, spread
from testbed.bench.switchover_systems import INIT, SYSTEMS
from testbed.bench.times import ROUND_TRIP
from testbed.clients.orders import orders
from testbed.hosts.regions import EAST, REGIONS, WEST, WITNESS
from testbed.suites.lab.lab import Lab
from testbed.support.answer import expect
from testbed.support.programs import Failure

WRITES_BEFORE = 100
STREAMING = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"


def add_command(commands: Any) -> None:
    one = commands.add_parser("switchover", help="the write pause of a planned PostgreSQL switchover")
    one.add_argument("--runs", type=between(1, 1000), default=10, metavar="N")
    one.add_argument("--round-trip", type=between(0, 300), default=ROUND_TRIP, metavar="MS", help="round-trip time between regions")
    one.add_argument("--against", choices=["patroni", "none"], default="patroni")
    one.set_defaults(measure=measure)


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    runs: dict[str, list[dict[str, Any]]] = {system: [] for system in SYSTEMS if system in ("holdfast", chosen.against)}
    for _ in range(chosen.runs):
        for system, results in runs.items():
            try:
                facts = apart(chosen, "switchover.py", "--system", system, "--round-trip", chosen.round_trip)
            except Failure as failure:
                facts = {"failure": str(failure)}
            results.append(facts)
            print(f"{system}:", facts.get("failure") or f"{facts['pause']:.3f} s, {facts['lost']} lost", file=sys.stderr)
    return {"round_trip_ms": chosen.round_trip, "systems": {system: summary(one) for system, one in runs.items()}}, report


def summary(runs: list[dict[str, Any]]) -> dict[str, Any]:
    done = [one for one in runs if "failure" not in one]
    stages = {name: spread([one["stages"][name] for one in done]) for name in (done[0]["stages"] if done else [])}
    return {"pause": spread([one["pause"] for one in done]) if done else None, "stages": stages, "completed": len(done),
            "taken": sum(one["taken"] for one in done), "lost": sum(one["lost"] for one in done), "runs": runs}


def report(facts: dict[str, Any]) -> None:
    print(f"\nregions {facts['round_trip_ms']} ms apart; seconds from the old primary's last write")
    for system, found in facts["systems"].items():
        print(f"\n{system}: {found['completed']} of {len(found['runs'])} runs, {found['lost']} of {found['taken']} writes lost")
        if not found["completed"]:
            continue
        print(f"  {'':<32}{'min':>8}{'median':>8}{'max':>8}")
        rows = found["stages"] | {"first write (the pause)": found["pause"]}
        for name, figures in sorted(rows.items(), key=lambda row: row[1]["median"]):
            print(f"  {name:<32}" + "".join(f"{figures[one]:8.3f}" for one in ("min", "median", "max")))


# Within the namespaces


def run(lab: Lab, system: str, round_trip: int) -> dict[str, Any]:
    INIT.prepare(lab)
    for one, other in combinations(REGIONS, 2):
        lab.wan.round_trips[lab.wan.link(one, other)] = round_trip
    servers = SYSTEMS[system](lab)
    lab.wait_for("the standby to stream", lambda: servers.ask(EAST, STREAMING) == "1")
    lead_etcd_from(lab, WITNESS)
    east = servers.start_customer("client-east", EAST, EAST)
    west = servers.start_customer("client-west", WEST, WEST, first=NUMBERS)
    lab.wait_for("writes in the east", lambda: len(orders(east)) > WRITES_BEFORE)
    servers.wait_until_movable()
    # The move must not always begin at the same point between two reports.
    time.sleep(random.random())
    requested = time.time()
    servers.switch_over()
    first, last = lab.wait_for("writes in the west", lambda: orders(west))[0].taken, orders(east)[-1].taken
    expect(requested < last < first, f"the east writes until the move, and the west after it: {requested}, {last}, {first}")
    acknowledged = taken([east, west])
    stages = {"command": requested} | servers.stages(requested)
    return {"pause": round(first - last, 3), "stages": {name: round(at - last, 3) for name, at in stages.items()},
            "taken": len(acknowledged), "lost": len(acknowledged - servers.kept(WEST))}


def main() -> int:
    options = alone.options()
    options.add_argument("--system", choices=list(SYSTEMS), required=True)
    options.add_argument("--round-trip", type=int, required=True)
    chosen = options.parse_args()
    return alone.tell(chosen.binaries, lambda lab: run(lab, chosen.system, chosen.round_trip))


if __name__ == "__main__":
    sys.exit(main())
