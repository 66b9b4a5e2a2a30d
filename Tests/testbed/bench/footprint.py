"""What guarding one idle PostgreSQL primary costs its host: an agent, compared with a Patroni node."""

import argparse
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from testbed.bench import alone
from testbed.bench.by_patroni import ByPatroni
from testbed.bench.fleet import positive
from testbed.bench.runs import apart
from testbed.bench.supervised import Supervised
from testbed.bench.times import TIMES
from testbed.bench.usage import Usage
from testbed.hosts.regions import EAST
from testbed.suites.lab.lab import Lab
from testbed.support.programs import children

SYSTEMS: tuple[str, ...] = ("holdfast", "patroni")
SETTLING: int = 5


def add_command(commands: Any) -> None:
    command = commands.add_parser("footprint", help="CPU and memory of an agent that guards PostgreSQL, and of Patroni")
    command.add_argument("--seconds", type=positive, default=60)
    command.set_defaults(measure=measure)


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    return {system: apart(chosen, "footprint.py", "--system", system, "--seconds", chosen.seconds) for system in SYSTEMS}, show


def show(facts: dict[str, Any]) -> None:
    for system, usage in facts.items():
        print(f"{system}: {usage['processor_percent']} % of a core, {usage['resident_mb']} MB, "
              f"of which {usage['anonymous_mb']} MB private")


def start(lab: Lab, system: str) -> int:
    """Returns the process that guards the primary."""
    times = TIMES["init"]
    times.prepare(lab)
    if system == "holdfast":
        Supervised(lab, times).wait_until_movable()
        return int(lab.cluster.program(EAST.agents[0]).process.pid)
    ByPatroni(lab, times.peers)
    pid: int = lab.units.named(f"patroni-{EAST.name}").program.process.pid
    # As the first process of a PID namespace, Patroni forks and only reaps.
    while (child := min(children(pid), default=None)) and "postgres" not in Path(f"/proc/{child}/comm").read_text():
        pid = child
    return pid


def run(lab: Lab, system: str, seconds: int) -> dict[str, float]:
    pid = start(lab, system)
    time.sleep(SETTLING)
    before = Usage(pid)
    time.sleep(seconds)
    return Usage(pid).since(before, seconds)


def main() -> int:
    options = alone.options()
    options.add_argument("--system", choices=SYSTEMS, required=True)
    options.add_argument("--seconds", type=int, required=True)
    chosen = options.parse_args()
    return alone.tell(chosen.binaries, lambda lab: run(lab, chosen.system, chosen.seconds))


if __name__ == "__main__":
    sys.exit(main())
