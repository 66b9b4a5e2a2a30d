"""Configuration differences: the standby differs from the primary, and a planned move must be refused or leave the application as it was.

  deploy/dev/suite differences                          every case: other values of each setting, and edits of the configuration files
  deploy/dev/suite differences PATTERN…                 those that match, as in 'setting-log_*', 'hba-web-*', 'ident-*' or 'include-*'
  deploy/dev/suite differences --list [PATTERN…]        their names and differences, and the settings that are left out
  deploy/dev/suite differences --group N …              at most that many differences in one move (default: no limit)
  deploy/dev/suite differences --binaries DIRECTORY …   with prebuilt binaries

The cluster has its own namespaces, and changes nothing on this host. Its diary, and the logs of a failed run, stay in .build/differences.
What it asserts: "Configuration differences" in deploy/handbook/testing.md.
"""

import argparse
import fnmatch
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from testbed.paths import BUILD
from testbed.suites.differences import settings
from testbed.suites.differences.cases import cases
from testbed.suites.differences.configuration import Difference
from testbed.suites.variants.main import PYTHON, positive
from testbed.support.apart import BOUND, remove
from testbed.support.programs import NEEDS_PROGRAMS

LOGS: Path = BUILD / "differences"


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/dev/suite differences")
    parser.add_argument("patterns", nargs="*", metavar="PATTERN")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--group", type=positive, metavar="N")
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    options: argparse.Namespace = parser.parse_intermixed_args()
    if not (settings.PROGRAMS / "postgres").exists():
        if options.list:
            parser.error("the cases come from PostgreSQL, which is not installed: run deploy/dev/install variants")
        return NEEDS_PROGRAMS
    catalog: list[dict[str, Any]] = settings.catalog()
    known: dict[str, Difference] = cases(catalog)
    for pattern in options.patterns:
        if not fnmatch.filter(known, pattern):
            parser.error(f"no case matches {pattern}; deploy/dev/suite differences --list shows all")
    names: list[str] = [name for name in known if any(fnmatch.fnmatch(name, pattern) for pattern in options.patterns or ["*"])]
    if options.list:
        print("\n".join(f"{name:<60}  {known[name].description}" for name in names))
        if not options.patterns:
            print("\n".join(f"left out: {name}, because {reason}" for name, reason in settings.left_out(catalog).items()))
        return 0
    if not options.binaries:
        return NEEDS_PROGRAMS
    for number in signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    remove(LOGS)
    LOGS.mkdir(parents=True)
    with tempfile.TemporaryDirectory(prefix="holdfast-differences-") as disks:
        runner: list[str | Path] = [PYTHON, "-B", Path(__file__).with_name("runner.py"), options.binaries, disks, LOGS]
        return subprocess.run([*BOUND, *runner, str(options.group or len(names)), *names], stdin=subprocess.DEVNULL, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
