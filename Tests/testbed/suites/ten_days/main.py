"""Ten days of scheduled backups of Gitea on a moved clock, with a failover and a failback, then restores in both regions.

  deploy/dev/suite ten-days                          seed 1
  deploy/dev/suite ten-days SEED…                    these seeds, or ranges such as 2-5
  deploy/dev/suite ten-days --binaries DIRECTORY …   with prebuilt binaries

Each seed has its own namespaces, and changes nothing on this host. The transcript, logs and repositories of a failed one stay
in .build/variants. Without micromamba there is no Gitea, and the test is skipped.
"""

import argparse
import sys
from pathlib import Path

from testbed.suites.histories.main import seeds
from testbed.suites.variants.main import Runner


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/dev/suite ten-days")
    parser.add_argument("ranges", nargs="*", type=seeds, metavar="SEED")
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    options: argparse.Namespace = parser.parse_intermixed_args()
    runner = Runner(options.binaries, Path(__file__).with_name("runner.py"), "deploy/dev/suite ten-days", shrinks=False, longest=1800)
    return runner.run({f"ten-days-{seed}": [str(seed)] for some in options.ranges or [[1]] for seed in some}, at_once=1)


if __name__ == "__main__":
    sys.exit(main())
