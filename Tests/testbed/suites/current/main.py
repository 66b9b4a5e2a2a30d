"""Runs the real programs with current versions of the databases and tools that they drive.

  deploy/dev/suite current                          all scenarios
  deploy/dev/suite current SCENARIO…                these:
      postgresql   PostgreSQL 18 and files, with restic 0.18: init, drill, restore, undo
      mysql        the same for MySQL 8.4
      mariadb      the same for MariaDB 11.8
      pgbackrest   pgBackRest 2.55 with PostgreSQL 18: full and differential backups, drill, restore to a time
      docker       Docker 26 with the containerd image store, and Compose 5: init, drill, restore, undo, recovery
      day_two      the same programs: random changes to a project, and a recovery of each backup
      etcd         three controllers on etcd 3.5: a failover of PostgreSQL 18
      patroni      a server under Patroni 4.1: init, drill, restore, and then Patroni's own failover
  deploy/dev/suite current --at-once N …            that many in parallel
  deploy/dev/suite current --binaries DIRECTORY …   with prebuilt binaries

The scenarios run in a throwaway copy of Debian 13, each in its own namespaces, and change nothing on this host. Each one checks
and prints the versions that it used. Without micromamba there is no PostgreSQL 18, MySQL or Compose, and the suite is skipped.
"""

import argparse
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from testbed.paths import BUILD
from testbed.support import trials
from testbed.support.apart import remove

HERE = Path(__file__).parent
SCENARIOS = HERE / "scenarios"
#: Where enter.sh mounts the programs under test.
BINARIES = "/opt/holdfast"


def run_in_debian(binaries: str) -> int:
    """Runs this program again, with the same arguments, in Debian 13."""
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(number, trials.stop)
    state = Path(tempfile.mkdtemp(prefix="holdfast-current-"))
    namespaces = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]
    again = ["python3", "-B", "-m", "testbed.suites.current.main", *sys.argv[1:], "--binaries", BINARIES, "--in-debian"]
    try:
        return subprocess.call([*namespaces, "bash", str(HERE / "enter.sh"), str(state), binaries, *again])
    finally:
        remove(state)


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/dev/suite current")
    parser.add_argument("names", nargs="*", metavar="SCENARIO", help=", ".join(trials.files(SCENARIOS)))
    parser.add_argument("--at-once", type=int, default=1, metavar="N", help="run this many scenarios at a time")
    parser.add_argument("--output", choices=["text", "json"], default="text")
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    parser.add_argument("--in-debian", action="store_true", help=argparse.SUPPRESS)
    options: argparse.Namespace = parser.parse_intermixed_args()
    if options.in_debian or not options.binaries:
        return trials.run(SCENARIOS, "testbed.suites.current.server:Server", options)
    if not (BUILD / "current/patroni.installed").exists():
        print("SKIPPED: the current versions are not installed, because there is no micromamba")
        return 0
    return run_in_debian(options.binaries)


if __name__ == "__main__":
    sys.exit(main())
