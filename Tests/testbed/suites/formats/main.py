"""Opens what earlier releases stored: their backups must list and restore, and their unfinished runs must finish.

  deploy/dev/suite formats                          all scenarios
  deploy/dev/suite formats SCENARIO…                these files of Tests/testbed/suites/formats/scenarios, without .py
  deploy/dev/suite formats --gate                   the listings and one restore, which need no Docker
  deploy/dev/suite formats --at-once N …            that many in parallel
  deploy/dev/suite formats --binaries DIRECTORY …   with prebuilt binaries

The samples are in Tests/testbed/suites/formats/samples, one folder for each format. A scenario opens every format that has its
sample, on blank servers in private namespaces. Without micromamba there is no Compose, and the scenario notes is skipped.
"""

import argparse
import platform
import subprocess
import sys
from pathlib import Path

from testbed.compose.engine import COMPOSE
from testbed.paths import DEPLOY
from testbed.support import trials

SCENARIOS: Path = Path(__file__).with_name("scenarios")
GATE: list[str] = ["listings", "shop_latest"]
NEEDS_DOCKER: str = "notes"


def prepare_docker() -> str | None:
    """Installs Docker, which is too large for the gate to wait for. Returns the reason if the sample cannot run here."""
    if platform.machine() != "x86_64":
        return "its image is for x86-64"
    subprocess.run([DEPLOY / "dev/install", "compose"], check=True)
    return None if COMPOSE.exists() else "Docker Compose is not installed, because there is no micromamba"


def main() -> int:
    known: list[str] = list(trials.files(SCENARIOS))
    parser = argparse.ArgumentParser(prog="deploy/dev/suite formats")
    parser.add_argument("names", nargs="*", metavar="SCENARIO", help=", ".join(known))
    parser.add_argument("--gate", action="store_true")
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    parser.add_argument("--at-once", type=int, default=1, metavar="N")
    parser.add_argument("--output", choices=["text", "json"], default="text")
    options: argparse.Namespace = parser.parse_intermixed_args()
    if options.gate and options.names:
        parser.error("pass either --gate or the names of scenarios")
    if options.at_once < 1:
        parser.error("--at-once needs a positive number")
    options.names = GATE if options.gate else options.names or known
    if options.binaries and NEEDS_DOCKER in options.names and (reason := prepare_docker()):
        print(f"SKIPPED: {NEEDS_DOCKER}: {reason}", file=sys.stderr if options.output == "json" else sys.stdout, flush=True)
        options.names = [name for name in options.names if name != NEEDS_DOCKER]
        if not options.names:
            return 0
    return trials.run(SCENARIOS, "testbed.suites.formats.servers:SampleServers", options)


if __name__ == "__main__":
    sys.exit(main())
