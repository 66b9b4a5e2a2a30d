"""One of Holdfast's own parts fails while the database is healthy: the seconds without writes, beside Patroni with failsafe_mode."""

import argparse
import sys
from collections.abc import Callable
from dataclasses import asdict
from pathlib import Path
from typing import Any

from testbed.suites.self_failures.cases import SINGLES
from testbed.suites.self_failures.pool import HOLDFAST, LOGS, describe, results
from testbed.suites.variants.main import positive
from testbed.support.programs import run

WORKERS: dict[str, Path] = {"holdfast": HOLDFAST, "patroni": Path(__file__).with_name("patroni_hosts.py")}
#: The default cases. Those that may move the primary, and so cost a cluster, come last.
ROWS: dict[str, str] = {
    "two-controllers-killed": "Two controllers are down",
    "all-controllers-killed": "All three controllers are down",
    "etcd-over-quota": "etcd is full, and the controllers restart",
    "standby-agent-killed": "The standby's agent is down",
    "primary-agent-blocked": "The primary's agent cannot reach the controllers",
    "primary-agent-mistyped": "The primary's agent restarts with a wrong port",
    "primary-agent-expired": "The primary's agent restarts with an expired certificate",
    "primary-agent-killed": "The primary's agent is killed, and stays down",
}


def add_command(commands: Any) -> None:
    parser = commands.add_parser("self-failures", help="an agent, the controllers or etcd fail while the database is healthy")
    parser.add_argument("--against", choices=["patroni", "none"], default="patroni")
    parser.add_argument("--skip-holdfast", action="store_true", help="measure only Patroni")
    parser.add_argument("--only", nargs="+", choices=[one.name for one in SINGLES], default=list(ROWS), metavar="CASE",
                        help="any single faults of deploy/dev/suite self-failures --list")
    parser.add_argument("--at-once", type=positive, default=3, metavar="N", help="so many clusters at a time")
    parser.set_defaults(measure=measure, validate=lambda chosen: systems(chosen) or parser.error("nothing is left to measure"))


def systems(chosen: argparse.Namespace) -> list[str]:
    return [name for name in WORKERS if (not chosen.skip_holdfast if name == "holdfast" else chosen.against == name)]


def has_equivalent(system: str, case: str) -> bool:
    """Patroni's hosts get no separate disks to fill, and its unit has no watchdog."""
    return system == "holdfast" or not case.endswith(("-full", "-stalled"))


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    cases: dict[str, dict[str, Any]] = {name: {} for name in chosen.only}
    for system in systems(chosen):
        names: list[str] = [name for name in cases if has_equivalent(system, name)]
        for result in results(WORKERS[system], chosen.binaries, names, chosen.at_once, LOGS / system):
            print(f"{system} {result.case}: {result.failure or describe(result)}", file=sys.stderr, flush=True)
            cases[result.case][system] = asdict(result)
    version: str | None = run("/usr/bin/patroni", "--version").split()[-1] if "patroni" in systems(chosen) else None
    return {"systems": systems(chosen), "patroni_version": version, "cases": cases}, report


def outage(result: dict[str, Any] | None) -> str:
    if result is None:
        return "n/a"
    if result["failure"]:
        return "not measured"
    seconds: str = f"{result['gap'] or 0:g}"
    notes: list[str] = ["failover"] * result["has_moved"] + ["**two writers**"] * bool(result["split_writes"])
    return ", ".join([seconds if result["has_resumed"] else f"until repaired (over {seconds})", *notes])


def first_page(result: dict[str, Any]) -> str:
    return "not measured" if result["failure"] else "none" if result["page_seconds"] is None else f"{result['page_seconds']:g}"


def report(facts: dict[str, Any]) -> None:
    columns: dict[str, Callable[[dict[str, Any]], str]] = {}
    if "holdfast" in facts["systems"]:
        columns["Holdfast: seconds without writes"] = lambda found: outage(found["holdfast"])
        columns["Holdfast: seconds to the first page"] = lambda found: first_page(found["holdfast"])
    if "patroni" in facts["systems"]:
        columns["Patroni: seconds without writes"] = lambda found: outage(found.get("patroni"))
    rows: list[list[str]] = [["Fault", *columns], ["---"] * (1 + len(columns))]
    rows += [[ROWS.get(name, name), *(cell(found) for cell in columns.values())] for name, found in facts["cases"].items()]
    print("", *(f"| {' | '.join(row)} |" for row in rows), sep="\n")
    print("\nSeconds without writes: the longest pause of the clients on TCP and on the Unix socket; 0 if writes went on.")
    if "patroni" in facts["systems"]:
        print(f"Patroni {facts['patroni_version']} has failsafe_mode, its default timings and no watchdog device. Its process stands for\n"
              "the agent, and its etcd for the controllers. It sends no pages.")
