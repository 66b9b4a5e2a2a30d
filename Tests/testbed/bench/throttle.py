"""The controllers of many applications get only a part of the CPU time that they use at rest: does a fence close?"""

import argparse
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from testbed.bench import alone, fleet, pressure
from testbed.bench.runs import apart
from testbed.bench.usage import Usage
from testbed.hosts.regions import EAST
from testbed.support.answer import DONE
from testbed.support.programs import Failure, Program

#: In microseconds: the kernel's default period, and its smallest quota.
PERIOD, MIN_QUOTA = 100_000, 1000
#: In seconds. Not a multiple of the report interval, so that the samples cover all of it.
SAMPLE_INTERVAL = 1.3

Facts = dict[str, Any]


def add_options(command: argparse.ArgumentParser) -> None:
    fleet.add_options(command)
    command.add_argument("--rest", type=fleet.positive, default=30, help="the seconds at rest, in which the demand is measured")
    command.add_argument("--seconds", type=int, default=600, help="how long the controllers are throttled; 0 to skip that")
    command.add_argument("--percent", type=fleet.positive, default=33, help="the share of its demand that each controller gets")


def add_command(commands: Any) -> None:
    command = commands.add_parser("throttle", help="many applications at rest, and then with controllers that lack CPU time")
    add_options(command)
    command.set_defaults(measure=lambda chosen: (apart(chosen, "throttle.py", *(
        f"--{name}={getattr(chosen, name)}" for name in ("applications", "every", "rest", "seconds", "percent"))), show))


def show(facts: Facts) -> None:
    print(f"\n{facts['applications']} applications")
    for name in ("at_rest", "throttled"):
        if phase := facts.get(name):
            used = ", ".join(f"{program} {percent}" for program, percent in phase["cpu_percent"].items())
            print(f"{name.replace('_', ' ')}, for {phase['seconds']} s: {phase['closings']} fence closings, "
                  f"at least {phase['least_lease_seconds']} s left on every lease\n  % of a core: {used}")
    if "throttled" in facts:
        print(f"{facts['elections']} elections, {facts['verdicts']} changed verdicts, {facts['proposals']} proposals; "
              f"full service {facts['recovery_seconds']} s afterwards")


@contextmanager
def throttled(program: Program, percent: float) -> Iterator[None]:
    """Limits a program to that share of one core."""
    quota = max(MIN_QUOTA, round(PERIOD * percent / 100))
    try:
        parent, is_unified = pressure.hierarchy("cpu")
        cgroup = Path(tempfile.mkdtemp(prefix="holdfast-bench-", dir=parent))
    except OSError as failure:
        raise Failure(f"cannot make a CPU cgroup: {failure}") from failure
    try:
        (cgroup / ("cpu.max" if is_unified else "cpu.cfs_quota_us")).write_text(str(quota))
        # A cgroup's weight replaces the priority of its processes, which is nice -10 in a lab.
        (cgroup / ("cpu.weight" if is_unified else "cpu.shares")).write_text("932" if is_unified else "9548")
        (cgroup / "cgroup.procs").write_text(str(program.process.pid))
        yield
    finally:
        for process in (cgroup / "cgroup.procs").read_text().split():
            (pressure.own_cgroup("cpu") / "cgroup.procs").write_text(process)
        pressure.remove_cgroup(cgroup)


def closings() -> int:
    return round(sum(fleet.agent_metrics(EAST)["fence_closings_total"]))


def watch(programs: dict[str, Program], seconds: int) -> Facts:
    began, closed, least = time.monotonic(), closings(), float("inf")
    before = {name: Usage(program) for name, program in programs.items()}
    while (passed := time.monotonic() - began) < seconds:
        time.sleep(SAMPLE_INTERVAL)
        metrics = fleet.agent_metrics(EAST)
        least = min(least, 0 if any(metrics["fenced"]) else min(metrics["lease_remaining_seconds"]))
    return {"seconds": round(passed), "closings": closings() - closed, "least_lease_seconds": round(least, 2),
            "cpu_percent": {name: Usage(program).since(before[name], passed)["processor_percent"] for name, program in programs.items()}}


def has_full_service(lab: Any) -> bool:
    """Every fence is open, every region is healthy, and the leader would carry out a move."""
    return not any(fleet.agent_metrics(EAST)["fenced"]) and fleet.is_healthy(lab) and lab.dry_run().code == DONE


def measure(lab: Any, chosen: argparse.Namespace) -> Facts:
    fleet.prepare(lab, chosen.applications, chosen.every)
    controllers = {seat.id: lab.cluster.program(seat.id) for seat in lab.cluster.seats}
    programs = controllers | {agent: lab.cluster.program(agent) for agent in EAST.agents}
    facts: Facts = {"applications": chosen.applications, "at_rest": watch(programs, chosen.rest)}
    if chosen.seconds <= 0:
        return facts
    began = time.time()
    with ExitStack() as limits:
        for name, program in controllers.items():
            limits.enter_context(throttled(program, facts["at_rest"]["cpu_percent"][name] * chosen.percent / 100))
        facts["throttled"] = watch(programs, chosen.seconds)
    relieved = time.monotonic()
    lab.wait("full service", fleet.PATIENCE, lambda: has_full_service(lab))
    facts["recovery_seconds"] = round(time.monotonic() - relieved, 1)
    time.sleep(fleet.SETTLING)
    kinds = [kind for at, kind, _ in lab.journal.events if at > began]
    return facts | {"elections": kinds.count("controllers.leaderElected"), "verdicts": kinds.count("failover.verdictTaken"),
                    "proposals": kinds.count("failover.proposalOpened")}


def main() -> int:
    options = alone.options()
    add_options(options)
    chosen = options.parse_args()
    return alone.tell(chosen.binaries, lambda lab: measure(lab, chosen))


if __name__ == "__main__":
    sys.exit(main())
