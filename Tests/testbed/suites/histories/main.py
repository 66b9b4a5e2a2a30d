"""The property test of restores: a seed makes a backup history with the real tools, and standalone holdfast recovers from it.

  deploy/dev/suite histories                          seeds 1 to 300
  deploy/dev/suite histories SEED…                    these seeds, or ranges such as 301-400
  deploy/dev/suite histories --list [SEED…]           describes their histories, and runs nothing
  deploy/dev/suite histories --at-once N …            that many in parallel
  deploy/dev/suite histories --binaries DIRECTORY …   with prebuilt binaries

Each seed has its own namespaces, and changes nothing on this host. The transcript of a failed one stays in .build/variants.
Seeds with PostgreSQL 18 are skipped until `deploy/dev/install variants` has installed it.
"""

import argparse
import os
import sys
import tempfile
from pathlib import Path

from testbed.suites.histories.database import TEMPLATES
from testbed.suites.histories.recipe import draw
from testbed.suites.variants.main import Runner, positive


def seeds(text: str) -> range:
    first, dash, last = text.partition("-")
    if not (chosen := range(positive(first), positive(last if dash else first) + 1)):
        raise argparse.ArgumentTypeError(f"{text} is an empty range; write the lower seed first")
    return chosen


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/dev/suite histories")
    parser.add_argument("ranges", nargs="*", type=seeds, metavar="SEED")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--at-once", type=positive, default=1, metavar="N")
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    options: argparse.Namespace = parser.parse_intermixed_args()
    chosen: list[int] = [seed for some in options.ranges or [seeds("1-300")] for seed in some]
    if options.list:
        print("\n".join(f"{seed:<5}{draw(seed)}" for seed in chosen))
        return 0
    runner = Runner(options.binaries, Path(__file__).with_name("runner.py"), "deploy/dev/suite histories", shrinks=False)
    with tempfile.TemporaryDirectory(prefix="holdfast-histories-") as templates:
        os.environ[TEMPLATES] = templates
        return runner.run({str(seed): [str(seed)] for seed in chosen}, options.at_once)


if __name__ == "__main__":
    sys.exit(main())
