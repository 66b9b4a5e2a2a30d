"""Runs each seed in its own namespaces; deploy/ten-days starts this."""

import argparse
import sys
from pathlib import Path

from testbed.suites.histories.main import seeds
from testbed.suites.variants.main import Runner


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/ten-days")
    parser.add_argument("ranges", nargs="*", type=seeds, metavar="SEED")
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    options: argparse.Namespace = parser.parse_intermixed_args()
    runner = Runner(options.binaries, Path(__file__).with_name("runner.py"), "deploy/ten-days", shrinks=False, longest=1800)
    return runner.run({f"ten-days-{seed}": [str(seed)] for some in options.ranges or [[1]] for seed in some}, at_once=1)


if __name__ == "__main__":
    sys.exit(main())
