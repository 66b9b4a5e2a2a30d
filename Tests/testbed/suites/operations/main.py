"""Runs the procedures of deploy/guide/operate/maintenance.md on six hosts with systemd, PostgreSQL, etcd and BIND, under write load.

  deploy/dev/suite operations                          every scenario but the tutorials, in sequence
  deploy/dev/suite operations SCENARIO                 one of maintenance, upgrade, changes (addresses and secrets), two-applications, uninstall,
                                                       backups, standalone-backups and dumps
  deploy/dev/suite operations tutorials                the guide's tutorials that grow one server; REWRITE=1 captures the output that they show
  deploy/dev/suite operations --binaries DIRECTORY …   uses prebuilt binaries

A scenario has its own namespaces, and leaves this host unchanged. Failure logs are kept in .build/operations.
"""

import argparse
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from testbed.paths import BUILD
from testbed.suites.applications.main import APART
from testbed.suites.operations.cluster import NEXT_VERSION
from testbed.suites.operations.procedures import SCENARIOS
from testbed.suites.operations.tutorials import TUTORIALS
from testbed.support.programs import NEEDS_PROGRAMS

LOGS: Path = BUILD / "operations"


def passes(binaries: str, name: str) -> bool:
    if name == "upgrade" and not NEXT_VERSION.exists():
        print(f"SKIPPED {name}: PostgreSQL 16 comes from conda-forge, and there is no micromamba", flush=True)
        return True
    print(f"== {name}", flush=True)
    shutil.rmtree(LOGS / name, ignore_errors=True)
    with tempfile.TemporaryDirectory(prefix="holdfast-operations-") as work:
        command = [*APART, sys.executable, "-B", str(Path(__file__).with_name("procedures.py")), binaries, work, str(LOGS / name), name]
        return subprocess.run(command, stdin=subprocess.DEVNULL, check=False).returncode == 0


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/dev/suite operations")
    parser.add_argument("--binaries")
    parser.add_argument("scenario", nargs="?", choices=list(SCENARIOS))
    options = parser.parse_args()
    if not options.binaries:
        return NEEDS_PROGRAMS
    names: list[str] = [options.scenario] if options.scenario else [name for name in SCENARIOS if name not in TUTORIALS]
    failed = [name for name in names if not passes(options.binaries, name)]
    if failed:
        print(f"deploy/dev/suite operations: failed: {', '.join(failed)}; the logs are in {LOGS}", file=sys.stderr)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
