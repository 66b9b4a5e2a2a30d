"""Runs the scenarios of Docker Compose applications, on private Docker engines.

  deploy/dev/suite compose-recovery                          all of them
  deploy/dev/suite compose-recovery SCENARIO…                these files of Tests/testbed/compose/scenarios, without .py
  deploy/dev/suite compose-recovery --binaries DIRECTORY …   with prebuilt binaries

Each scenario has its own namespaces, pulls no image, and does not use a Docker engine of this host. Without micromamba there is
no Compose, and the scenarios are skipped.
"""

import argparse
import sys
from pathlib import Path

from testbed.compose.engine import COMPOSE
from testbed.support import trials

SCENARIOS = Path(__file__).with_name("scenarios")


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/dev/suite compose-recovery")
    parser.add_argument("names", nargs="*", metavar="SCENARIO", help=", ".join(trials.files(SCENARIOS)))
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    parser.add_argument("--at-once", type=int, default=1, metavar="N", help="run this many scenarios at a time")
    parser.add_argument("--output", choices=["text", "json"], default="text")
    options: argparse.Namespace = parser.parse_intermixed_args()
    if options.binaries and not COMPOSE.exists():
        print("SKIPPED: Docker Compose is not installed, because there is no micromamba")
        return 0
    return trials.run(SCENARIOS, "testbed.compose.servers:Servers", options)


if __name__ == "__main__":
    sys.exit(main())
