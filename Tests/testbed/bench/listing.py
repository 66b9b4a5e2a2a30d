"""A directory of hourly dumps or tar archives is listed, and then one with ten times as many."""

import argparse
import json
import os
import resource
import shutil
import statistics
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from testbed.bench.restore import Site, positive
from testbed.support.answer import expect
from testbed.support.programs import run

SUFFIXES: dict[str, str] = {"dumps": "sql.gz", "tar": "tar.gz"}
FACTOR: int = 10

PLAN: str = """
version: 1
application: shop
objectives: {rto: 1h, rpo: 26h}
regions: {home: {role: active}}
checks:
  backups: {uses: backup, timeout: 1m, every: 5m, with: {backup: main}}
"""

SAMPLES: str = """
mkdir scratch shop
initdb --no-sync source
pg_ctl -D source -l source.log -o "$LOCAL -c fsync=off" start
trap 'pg_ctl -D source -m immediate stop' EXIT
psql -Xc 'CREATE TABLE orders AS SELECT generate_series(1, 1000) id'
pg_dump --compress=1 --file=sample.sql.gz
seq 1000 >shop/orders
tar -czf sample.tar.gz shop
"""


def add_command(commands: Any) -> None:
    one = commands.add_parser("listing", help="many dumps and tar archives are listed")
    one.add_argument("--backups", type=positive, default=1000, metavar="N", help="compared with ten times as many")
    one.add_argument("--runs", type=positive, default=5)
    one.set_defaults(measure=measure)


def create(root: Path, kind: str, count: int) -> Path:
    """Returns the plan."""
    backups: Path = root / f"{kind}-{count}/backups"
    backups.mkdir(parents=True)
    now: float = time.time()
    for hours in range(1, count + 1):
        moment: float = now - 3600 * hours
        file: Path = backups / time.strftime(f"shop-%Y%m%dT%H%M%SZ.{SUFFIXES[kind]}", time.gmtime(moment))
        shutil.copyfile(root / f"sample.{SUFFIXES[kind]}", file)
        os.utime(file, (moment, moment))
    definitions: dict[str, Any] = {
        "dumps": {"directory": str(backups), "restore": {"scratch": f"{root}/scratch", "database": "shop"}},
        "tar": {"files": {"path": f"{root}/shop", "tar": {"directory": str(backups)}}},
    }
    backups.with_name("shop.commands.yaml").write_text(json.dumps({"backups": {"main": definitions[kind]}}))
    backups.with_name("shop.yaml").write_text(PLAN)
    return backups.with_name("shop.yaml")


def processor_seconds() -> float:
    usage: resource.struct_rusage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def sample(binaries: str, plan: Path, count: int) -> dict[str, float]:
    # Nothing is remembered from an earlier listing.
    shutil.rmtree(plan.with_name(".holdfast"), ignore_errors=True)
    begin, used = time.monotonic(), processor_seconds()
    output: str = run(f"{binaries}/holdfast", "recovery-points", plan, "--output", "json")
    costs: dict[str, float] = {"seconds": time.monotonic() - begin, "processor_seconds": processor_seconds() - used}
    listed: int = sum(len(one["points"]) + one["omitted"] for one in json.loads(output))
    expect(listed == count, f"all {count} backups are recovery points, not {listed}")
    return costs


def compare(binaries: str, plans: dict[int, Path], runs: int) -> dict[str, Any]:
    """The sizes take turns, so that a change in the machine's load affects all of them."""
    rounds: list[dict[int, dict[str, float]]] = [
        {count: sample(binaries, plan, count) for count, plan in plans.items()} for _ in range(runs)]
    facts: dict[str, Any] = {}
    for cost in "seconds", "processor_seconds":
        medians: list[float] = [round(statistics.median(one[count][cost] for one in rounds), 3) for count in plans]
        facts[cost] = {"medians": medians, "ratio": round(medians[-1] / medians[-2], 1)}
    return facts


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    # One backup shows the cost of starting the program.
    counts: list[int] = sorted({1, chosen.backups, FACTOR * chosen.backups})
    kinds: dict[str, Any] = {}
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
        Site(Path(directory), chosen.binaries, megabytes=0).shell(SAMPLES)
        for kind in SUFFIXES:
            kinds[kind] = compare(chosen.binaries, {count: create(Path(directory), kind, count) for count in counts}, chosen.runs)
    return {"backups": counts, "kinds": kinds}, report


def report(facts: dict[str, Any]) -> None:
    counts: str = "".join(f"{count:9,}" for count in facts["backups"])
    print(f"\nholdfast recovery-points, medians\n  {'backups':<26}{counts}  ratio of the last two")
    for kind, costs in facts["kinds"].items():
        for cost, found in costs.items():
            label: str = f"{kind}, {cost.replace('_', ' ')}"
            print(f"  {label:<26}" + "".join(f"{one:9.3f}" for one in found["medians"]) + f"{found['ratio']:7.1f}")
