"""Fault tests: each kills, hangs or disconnects one component under write load, at rest or during one step of a planned move.

  deploy/dev/suite faults                          all of them
  deploy/dev/suite faults PATTERN…                 those that match: names are PHASE-COMPONENT-FAULT, as in 'promote-standby-*'
  deploy/dev/suite faults --list [PATTERN…]        their names and required outcomes
  deploy/dev/suite faults --at-once N …            that many in parallel
  deploy/dev/suite faults --binaries DIRECTORY …   with prebuilt binaries

Each test has its own namespaces, and changes nothing on this host. The transcript and logs of a failed one stay in .build/variants.
"""

import argparse
import fnmatch
import sys
from pathlib import Path

from testbed.suites.faults.cases import CASES
from testbed.suites.variants.main import Runner, positive


def matching(pattern: str) -> list[str]:
    if not (names := fnmatch.filter(CASES, pattern)):
        raise argparse.ArgumentTypeError(f"no fault test matches {pattern}; deploy/dev/suite faults --list shows all")
    return names


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/dev/suite faults")
    parser.add_argument("matches", nargs="*", type=matching, metavar="PATTERN")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--at-once", type=positive, default=1, metavar="N")
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    options: argparse.Namespace = parser.parse_intermixed_args()
    runs: dict[str, list[str]] = {name: [name] for names in options.matches or [CASES] for name in names}
    if options.list:
        print("\n".join(f"{name:<38}{CASES[name].outcome.value}" for name in runs))
        return 0
    return Runner(options.binaries, Path(__file__).with_name("runner.py"), "deploy/dev/suite faults", shrinks=False).run(runs, options.at_once)


if __name__ == "__main__":
    sys.exit(main())
