"""Two regions under real Patroni, with PgBouncer and HAProxy, under write load: holdfast init --patroni, and what must hold then.

  deploy/dev/suite patroni                          every claim, with Patroni 3.0 and then 4.1
  deploy/dev/suite patroni CLAIM…                   some of drill, local, agent, stalled, edits, trips, disasters and backups
  deploy/dev/suite patroni --version 3.0|4.1 …      with one of them
  deploy/dev/suite patroni --rounds N …             so many round trips, and disasters (default: 10)
  deploy/dev/suite patroni --watch-only …           begins watch-only, and then adds the application
  deploy/dev/suite patroni --binaries DIRECTORY …   with prebuilt binaries

The cluster has its own namespaces, and changes nothing on this host. Its diary, and the logs of a failed run, stay in .build/patroni-logs.
What it asserts: "Patroni" in deploy/handbook/testing.md.
"""

import argparse
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from testbed.paths import BUILD
from testbed.suites.variants.main import PYTHON, positive
from testbed.support.apart import BOUND, remove
from testbed.support.programs import NEEDS_PROGRAMS

CLAIMS: list[str] = ["drill", "local", "agent", "stalled", "edits", "trips", "disasters", "backups"]
VERSIONS: list[str] = ["3.0", "4.1"]


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/dev/suite patroni")
    parser.add_argument("claims", nargs="*", metavar="CLAIM")
    parser.add_argument("--version", choices=VERSIONS)
    parser.add_argument("--rounds", type=positive, default=10, metavar="N")
    parser.add_argument("--watch-only", action="store_true")
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    options: argparse.Namespace = parser.parse_intermixed_args()
    # An added application has no backups.
    known: list[str] = [name for name in CLAIMS if name != "backups" or not options.watch_only]
    for name in set(options.claims) - set(known):
        parser.error(f"{name} is not one of {', '.join(known)}")
    if not options.binaries:
        return NEEDS_PROGRAMS
    for number in signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    start: str = "watch-only" if options.watch_only else "init"
    codes: list[int] = []
    for version in [options.version] if options.version else VERSIONS:
        logs: Path = BUILD / "patroni-logs" / f"{version}-{start}"
        remove(logs)
        logs.mkdir(parents=True)
        with tempfile.TemporaryDirectory(prefix="holdfast-patroni-") as disks:
            runner: list[str | Path] = [PYTHON, "-B", Path(__file__).with_name("runner.py"), options.binaries, disks, logs]
            arguments: list[str] = [version, start, str(options.rounds), *(options.claims or known)]
            codes.append(subprocess.run([*BOUND, *runner, *arguments], stdin=subprocess.DEVNULL, check=False).returncode)
    return max(codes)


if __name__ == "__main__":
    sys.exit(main())
