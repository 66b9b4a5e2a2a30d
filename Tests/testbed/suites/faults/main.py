"""Selects fault tests, and runs them like incident tests; deploy/faults starts this."""

import argparse
import fnmatch
import sys
from pathlib import Path

from testbed.suites.faults.cases import CASES
from testbed.suites.variants.main import Runner, positive


def matching(pattern: str) -> list[str]:
    if not (names := fnmatch.filter(CASES, pattern)):
        raise argparse.ArgumentTypeError(f"no fault test matches {pattern}; deploy/faults --list shows all")
    return names


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/faults")
    parser.add_argument("matches", nargs="*", type=matching, metavar="PATTERN")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--at-once", type=positive, default=1, metavar="N")
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    options: argparse.Namespace = parser.parse_intermixed_args()
    runs: dict[str, list[str]] = {name: [name] for names in options.matches or [CASES] for name in names}
    if options.list:
        print("\n".join(f"{name:<38}{CASES[name].outcome.value}" for name in runs))
        return 0
    return Runner(options.binaries, Path(__file__).with_name("runner.py"), "deploy/faults", shrinks=False).run(runs, options.at_once)


if __name__ == "__main__":
    sys.exit(main())
