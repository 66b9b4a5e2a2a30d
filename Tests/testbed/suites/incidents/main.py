"""Runs incident tests on the testbed of the environment variants; deploy/incidents starts this."""

import argparse
import sys

from testbed.suites.variants.main import incident_name, positive, run_incidents


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/incidents")
    parser.add_argument("names", nargs="*", type=incident_name, metavar="NAME")
    parser.add_argument("--at-once", type=positive, default=1, metavar="N")
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    options = parser.parse_args()
    return run_incidents(options.names, options.binaries, options.at_once)


if __name__ == "__main__":
    sys.exit(main())
