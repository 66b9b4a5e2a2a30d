"""Two Patroni clusters under Holdfast, beside one cluster that is stretched over three regions: the seconds until writes resume.

Its worker runs in namespaces of its own: patroni.py BINARIES DISKS SYSTEM VERSION RUNS
"""

import argparse
import json
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from testbed.clusters.base import side_by_side
from testbed.hosts.host import Diary
from testbed.hosts.namespace import NamespaceHost
from testbed.suites.patroni.claims import WEB
from testbed.suites.patroni.guarded import Guarded
from testbed.suites.patroni.production import VERSIONS, Region
from testbed.suites.variants.main import PYTHON, positive
from testbed.support.answer import DONE
from testbed.support.apart import BOUND
from testbed.support.programs import Failure, run

Times = dict[str, list[float]]

ROWS: dict[str, str] = {
    "region, holdfast": "A region is lost: two clusters with Holdfast", "region, stretched": "A region is lost: one stretched cluster",
    "host, holdfast": "The leader's host is lost: with Holdfast", "host, alone": "The leader's host is lost: without Holdfast"}


def add_command(commands: Any) -> None:
    parser = commands.add_parser("patroni", help="a region or a host is lost under Patroni, with and without Holdfast")
    parser.add_argument("--runs", type=positive, default=3, metavar="N")
    parser.add_argument("--version", choices=VERSIONS, default="4.1")
    parser.set_defaults(measure=measure)


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    times: Times = {}
    for system in "holdfast", "stretched":
        with tempfile.TemporaryDirectory(prefix="holdfast-patroni-") as disks:
            worker: list[str] = [PYTHON, "-B", __file__, str(chosen.binaries), disks, system, chosen.version, str(chosen.runs)]
            done = subprocess.run([*BOUND, *worker], stdout=subprocess.PIPE, text=True, check=False)
        if done.returncode:
            raise Failure(f"the system {system} could not be measured")
        times |= json.loads(done.stdout)
    return {"patroni_version": chosen.version, "seconds": times}, report


def report(facts: dict[str, Any]) -> None:
    for key, title in ROWS.items():
        print(f"{title:<50}{statistics.median(facts['seconds'][key]):5.1f} s (at most {max(facts['seconds'][key]):.1f} s)")


def lose(world: Guarded, leader: NamespaceHost, hosts: list[NamespaceHost], successor: Region) -> float:
    """Patroni renews its lock every 10 s. The power fails halfway between two renewals, which is the average case."""

    def renewed() -> int:
        return int(json.loads(world.wait("Patroni", lambda: world.ask(leader, "patroni")))["dcs_last_seen"])

    before: int = renewed()
    world.wait("a renewal", lambda: renewed() != before)
    time.sleep(5)
    began: float = time.monotonic()
    side_by_side(NamespaceHost.power_off, hosts)
    seconds: float = world.served(successor).taken - began
    print(f"{', '.join(host.label for host in hosts)}: {seconds:.1f} s", file=sys.stderr, flush=True)
    world.boot(hosts)
    world.wait("every member to run", lambda: all(world.ask(host, "health") for host in world.servers))
    return seconds


def lose_host(world: Guarded) -> float:
    leader: NamespaceHost = world.leader(world.active)
    return lose(world, leader, [leader], world.active)


def lose_region(world: Guarded) -> float:
    old, world.active = world.active, world.other(world.active)
    return lose(world, world.leader(old), old.hosts, world.active)


def with_holdfast(world: Guarded, runs: int) -> Times:
    times: Times = {"host, alone": [lose_host(world) for _ in range(runs)], "host, holdfast": [], "region, holdfast": []}
    world.init(WEB).must_be(DONE)
    world.allow_repeated_failovers()
    world.holdfast("deploy").must_be(DONE)
    for _ in range(runs):
        times["host, holdfast"].append(lose_host(world))
        world.settle()
        times["region, holdfast"].append(lose_region(world))
        world.rejoin()
        world.settle()
    return times


def main() -> None:
    binaries, disks, system, version, runs = sys.argv[1:]
    run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", disks)
    world = Guarded(Path(binaries), Path(disks), Diary(Path(disks, "diary")), version, is_stretched=system == "stretched")
    world.start()
    world.prepare_hosts()
    if world.is_stretched:
        print(json.dumps({"region, stretched": [lose_region(world) for _ in range(int(runs))]}))
    else:
        print(json.dumps(with_holdfast(world, int(runs))))


if __name__ == "__main__":
    main()
