"""The host of a PostgreSQL primary is overloaded while clients write: does its fence close?"""

import argparse
import json
import os
import signal
import sys
import time
import urllib.request
from collections.abc import Callable
from itertools import pairwise
from pathlib import Path
from typing import Any

from testbed.bench import alone, pressure
from testbed.bench.permission import PermissionWatch
from testbed.bench.runs import apart
from testbed.bench.times import TIMES
from testbed.clients.orders import orders
from testbed.clusters.printshop.plans import with_promotion
from testbed.clusters.printshop.postgres import Postgres, looked_at
from testbed.clusters.printshop.world import World
from testbed.hosts.network import in_network
from testbed.hosts.regions import APPLICATION, EAST, STATUS_PORT, WEST
from testbed.support.programs import DEADLINE, Failure

CLIENTS = 4
#: Each client's writes have numbers of their own.
NUMBERS = 1_000_000_000
#: In seconds: an agent locks its memory 10 s after its start.
SETTLING = 12
GUARDIAN = EAST.agents[0]


def add_command(commands: Any) -> None:
    one = commands.add_parser("overload", help="a database host under CPU and memory pressure")
    add_options(one)
    one.set_defaults(measure=measure)


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--seconds", type=between(1, 86_400), default=600, metavar="N", help="how long the pressure lasts")
    parser.add_argument("--load", type=between(0, 1000), default=100, metavar="N", help="number of busy loops")
    parser.add_argument("--memory", type=between(2 * pressure.SPARE_MB, 4096, or_zero=True), default=512, metavar="MB",
                        help="the memory of the host, most of which another process takes; 0 for no limit and no pressure")
    parser.add_argument("--blocklist", type=between(0, 1_000_000), default=100_000, metavar="N",
                        help="number of addresses in an unrelated nftables table")


def between(least: int, most: int, or_zero: bool = False) -> Callable[[str], int]:
    def number(text: str) -> int:
        if not (least <= int(text) <= most or or_zero and int(text) == 0):
            raise argparse.ArgumentTypeError(f"must be {'0, or ' if or_zero else ''}from {least} to {most}")
        return int(text)

    return number


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    """Creates the cgroup and the files here, since they can be removed only after every process in the namespaces has exited."""
    if len(os.sched_getaffinity(0)) < 2:
        raise Failure("overload needs two processors: one for the database host, and one for the rest of the cluster")
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    with pressure.disk() as disk, pressure.memory_cgroup(chosen.memory) as cgroup:
        options = [f"--{name}={getattr(chosen, name)}" for name in ("seconds", "load", "memory", "blocklist")]
        return apart(chosen, "overload.py", *options, "--disk", disk, *(["--cgroup", cgroup] if cgroup else [])), report


def report(facts: dict[str, Any]) -> None:
    memory = f"{facts['memory_mb']} MB of memory" if facts["memory_mb"] else "no memory pressure"
    print(f"\n{facts['seconds']} s with {facts['load']} busy loops, {memory} and a blocklist of {facts['blocklist']} addresses")
    for name, words in FIGURES.items():
        print(f"  {words:<50}{'unknown' if facts[name] is None else facts[name]:>10}")


FIGURES = {
    "load_average": "highest load average of a minute", "memory_limit_hits": "times that the memory was full",
    "agent_major_faults": "major page faults of the agent", "closings": "unplanned closings, seen in the kernel",
    "closings_counted": "unplanned closings, counted by the agent", "seconds_closed": "seconds that the fence was closed",
    "least_permission_seconds": "least remaining permission, seconds",
    "longest_sample_gap_seconds": "longest gap between its samples, seconds",
    "failovers": "failovers", "confirmed": "confirmed writes", "refused": "refused or unanswered writes",
    "longest_write_gap_seconds": "longest gap between a client's writes, seconds",
}


# Within the namespaces


def run(lab: World, host: pressure.Host, chosen: argparse.Namespace) -> dict[str, Any]:
    files = begin(lab, host)
    agent = lab.cluster.program(GUARDIAN)
    counted, faults, began = closings_counted(), pressure.major_faults(agent), time.time()
    with PermissionWatch(EAST.network, f"holdfast_{APPLICATION}") as permission:
        host.add_blocklist(chosen.blocklist)
        host.fill_memory(chosen.memory, chosen.seconds)
        host.keep_busy(chosen.load, chosen.seconds)
        load, end = 0.0, time.monotonic() + chosen.seconds
        while time.monotonic() < end:
            lab.go_on(1)
            load = max(load, os.getloadavg()[0])
    ended = time.time()
    if lab.cluster.program(GUARDIAN) is not agent:
        raise Failure(f"{GUARDIAN} has ended under the load:\n{agent.last_words()}")
    faults = pressure.major_faults(agent) - faults
    host.relieve()
    # A client logs only acknowledged writes, so trailing failures show only with the next success.
    lab.wait_for("writes to be confirmed after the load", lambda: all(orders(file)[-1].asked > ended for file in files))
    lab.expect_safe()
    counted_now = closings_counted()
    return {name: getattr(chosen, name) for name in ("seconds", "load", "blocklist")} | {
        "memory_mb": chosen.memory, "load_average": round(load, 1), "memory_limit_hits": host.memory_limit_hits(),
        "agent_major_faults": faults, "closings_counted": None if counted is None or counted_now is None else counted_now - counted,
        "failovers": lab.application()["epoch"] - 1,
    } | permission.figures() | writes(files, began, ended)


def begin(lab: World, host: pressure.Host) -> list[Path]:
    """Starts the cluster and waits until all clients write; returns their log files."""
    times = TIMES["default"]
    times.prepare(lab)
    lab.build()
    postgres = Postgres(lab)
    host.take_in(lab.cluster.program(f"postgres-{EAST.name}").process.pid)
    lab.cluster.make_files({})
    guardian = lab.cluster.units.named(GUARDIAN)
    guardian.command = host.agent_command(guardian.command)
    lab.start_programs()
    settled = time.monotonic() + SETTLING
    lab.apply_plan(with_promotion(looked_at(times.plan())))
    lab.writers.start()
    lab.wait_until_well(EAST)
    files = [postgres.start_customer(f"client-{number}", EAST, EAST, WEST, first=number * NUMBERS) for number in range(CLIENTS)]
    lab.wait_for("all clients to write", lambda: all(map(orders, files)))
    lab.go_on(settled - time.monotonic())
    return files


def closings_counted() -> int | None:
    """None with a release that does not count them."""
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with in_network(EAST.network), direct.open(f"http://{EAST.address}:{STATUS_PORT}/lease", timeout=DEADLINE) as answer:
        return json.load(answer)["applications"][0].get("unplanned_closings")


def writes(files: list[Path], began: float, ended: float) -> dict[str, float]:
    """Each attempt has a number, so a client's failed writes are the numbers that it has skipped."""
    pairs = [(one, following) for file in files for one, following in pairwise(orders(file))
             if following.taken > began and one.taken < ended]
    return {"confirmed": sum(following.taken < ended for _, following in pairs),
            "refused": sum(following.number - one.number - 1 for one, following in pairs),
            "longest_write_gap_seconds": round(max(following.taken - one.taken for one, following in pairs), 2)}


def main() -> int:
    options = alone.options()
    add_options(options)
    options.add_argument("--disk", type=Path, required=True)
    options.add_argument("--cgroup", type=Path)
    chosen = options.parse_args()
    processor, *others = sorted(os.sched_getaffinity(0))
    os.sched_setaffinity(0, others)
    return alone.tell(chosen.binaries, lambda lab: run(lab, pressure.Host(lab, processor, chosen.disk, chosen.cgroup), chosen))


if __name__ == "__main__":
    sys.exit(main())
