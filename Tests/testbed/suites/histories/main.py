"""Selects seeds, and runs each in its own namespaces; deploy/histories starts this."""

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
    parser = argparse.ArgumentParser(prog="deploy/histories")
    parser.add_argument("ranges", nargs="*", type=seeds, metavar="SEED")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--at-once", type=positive, default=1, metavar="N")
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    options: argparse.Namespace = parser.parse_intermixed_args()
    chosen: list[int] = [seed for some in options.ranges or [seeds("1-300")] for seed in some]
    if options.list:
        print("\n".join(f"{seed:<5}{draw(seed)}" for seed in chosen))
        return 0
    runner = Runner(options.binaries, Path(__file__).with_name("runner.py"), "deploy/histories", shrinks=False)
    with tempfile.TemporaryDirectory(prefix="holdfast-histories-") as templates:
        os.environ[TEMPLATES] = templates
        return runner.run({str(seed): [str(seed)] for seed in chosen}, options.at_once)


if __name__ == "__main__":
    sys.exit(main())
