"""What it costs pgbench that a region's agents watch its database."""

import argparse
import math
import os
import re
import statistics
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from testbed.bench import alone
from testbed.bench.overload import between
from testbed.bench.runs import apart
from testbed.bench.times import TIMES
from testbed.bench.usage import TICKS, Usage
from testbed.clusters.printshop.postgres import Postgres
from testbed.clusters.printshop.world import World
from testbed.hosts.network import inside
from testbed.hosts.regions import EAST, WEST
from testbed.services.postgres import BIN
from testbed.support.programs import Failure

CLIENTS = 4
SCALE = 10
#: In seconds.
WARM_UP = 5


def add_command(commands: Any) -> None:
    one = commands.add_parser("monitoring", help="pgbench with and without agents that watch its database")
    add_options(one)
    one.set_defaults(measure=measure)


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--runs", type=between(2, 1000), default=8, metavar="N", help="number of pairs of periods")
    parser.add_argument("--seconds", type=between(3, 3600), default=12, metavar="N", help="length of each period")


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    return apart(chosen, "monitoring.py", "--runs", chosen.runs, "--seconds", chosen.seconds), report


def report(facts: dict[str, Any]) -> None:
    print(f"\npgbench with {CLIENTS} clients; watching agents: {facts['agents']}; {facts['runs']} pairs of {facts['seconds']} s\n"
          f"  {'':<16}{'tps':>10}{'each agent':>14}{'its backends':>14}")
    for name, one in facts["periods"].items():
        print(f"  {name.replace('_', ', '):<16}{one['tps']:10.0f}{one['agent_percent']:12.2f} %{one['backend_percent']:12.2f} %")
    print(f"CPU time is in percent of one core. Throughput lost: {facts['loss_percent']:.1f} % "
          f"(standard error {facts['standard_error_percent']:.1f} %)\n"
          f"Each watching agent takes {facts['cpu_share_percent']:.2f} % of this machine's CPU "
          f"(standard error {facts['cpu_share_error_percent']:.2f} %)")


# Within the namespaces


def run(lab: World, chosen: argparse.Namespace) -> dict[str, Any]:
    postgres = begin(lab)
    idle = {f"idle_{name}": [period(lab, postgres, name, chosen.seconds) | {"tps": 0}] for name in ("watched", "unwatched")}
    progress = lab.directory / "pgbench.progress"
    lab.cluster.units.add("pgbench", EAST, ["sh", "-c", 'exec "$@" 2>"$0"', progress, BIN / "pgbench", f"--client={CLIENTS}",
                                            "--time=9999999", "--progress=1", "--progress-timestamp", postgres.place(EAST)])
    lab.cluster.units.start("pgbench")
    time.sleep(WARM_UP)
    loaded: dict[str, list[dict[str, float]]] = {"watched": [], "unwatched": []}
    for number in range(chosen.runs):
        # The order alternates, so that a drift favours neither.
        for name in sorted(loaded, reverse=number % 2 == 1):
            began = time.time()
            loaded[name].append(period(lab, postgres, name, chosen.seconds) | {"tps": throughput(progress, began)})
    pairs = list(zip(loaded["watched"], loaded["unwatched"], strict=True))
    losses = [100 * (1 - one["tps"] / other["tps"]) for one, other in pairs]
    cores = len(os.sched_getaffinity(0))
    shares = [sum(one[key] - other[key] for key in ("agent_percent", "backend_percent")) / cores for one, other in pairs]
    means = {name: {key: round(statistics.mean(one[key] for one in periods), 2) for key in periods[0]}
             for name, periods in (loaded | idle).items()}
    return {"runs": chosen.runs, "seconds": chosen.seconds, "agents": len(EAST.agents), "periods": means,
            "loss_percent": round(statistics.mean(losses), 2),
            "standard_error_percent": standard_error(losses),
            "cpu_share_percent": round(statistics.mean(shares), 2), "cpu_share_error_percent": standard_error(shares)}


def standard_error(values: list[float]) -> float:
    return round(statistics.stdev(values) / math.sqrt(len(values)), 2)


def begin(lab: World) -> Postgres:
    """A cluster whose plan has no database check, so that the connection string can be withdrawn without an incident."""
    times = TIMES["default"]
    times.prepare(lab)
    lab.build()
    postgres = Postgres(lab)
    postgres.lose(WEST)
    inside(EAST, BIN / "pgbench", "--initialize", "--quiet", f"--scale={SCALE}", postgres.place(EAST))
    lab.cluster.servers = {}
    lab.start_cluster()
    lab.apply_plan(times.plan())
    return postgres


def period(lab: World, postgres: Postgres, name: str, seconds: int) -> dict[str, float]:
    """Agents read the connection string for each use, and leave the database alone without it."""
    if name == "watched":
        postgres.databases(EAST)
    else:
        Path(postgres.databases(EAST)["main"]["dsn_file"]).unlink()
    began, before = time.monotonic(), processor_seconds(lab, postgres)
    time.sleep(seconds)
    scale = 100 / (time.monotonic() - began) / len(EAST.agents)
    return {f"{key}_percent": (used - before[key]) * scale for key, used in processor_seconds(lab, postgres).items()}


def processor_seconds(lab: World, postgres: Postgres) -> dict[str, float]:
    """The postmaster accounts for the backends that have exited. Those of pgbench never do."""
    postmaster = (postgres.data(EAST) / "postmaster.pid").read_text().split()[0]
    fields = Path(f"/proc/{postmaster}/stat").read_text().rsplit(")", 1)[1].split()
    return {"agent": sum(Usage(lab.cluster.program(agent)).processor_seconds for agent in EAST.agents),
            "backend": sum(map(int, fields[11:15])) / TICKS}


def throughput(progress: Path, since: float) -> float:
    text = progress.read_text()
    rates = [float(tps) for at, tps in re.findall(r"progress: ([\d.]+) s, ([\d.]+) tps", text) if float(at) > since + 0.5]
    if not any(rates):
        raise Failure(f"pgbench has made no progress: {text[-300:]}")
    return statistics.mean(rates)


def main() -> int:
    options = alone.options()
    add_options(options)
    chosen = options.parse_args()
    return alone.tell(chosen.binaries, lambda lab: run(lab, chosen))


if __name__ == "__main__":
    sys.exit(main())
