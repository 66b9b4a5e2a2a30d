"""Real applications on six hosts with systemd, set up with the guide's commands. Under write load they go through a drill, a partition,
a power cut and two failbacks; finally only the application fails.

  deploy/dev/suite applications                          every run, in sequence
  deploy/dev/suite applications APPLICATION MODE …       these runs: gitea or django; MODE is tcp, socket or containers
  deploy/dev/suite applications both tcp                 the two side by side
  deploy/dev/suite applications gitea restores           a dropped table is restored; a lost region is rebuilt from backups
  deploy/dev/suite applications both lifecycle           Gitea with its files, then Django: set up, a replaced host, a move, removed
  deploy/dev/suite applications gitea two-sites          two hosts with confirmed fencing: watched, guarded, and each site lost
  deploy/dev/suite applications gitea fail-open          Holdfast is broken during a pause, and with confirmed fencing
  deploy/dev/suite applications shop files               replicated files and background jobs
  deploy/dev/suite applications --binaries DIRECTORY …   uses prebuilt binaries

A run has its own namespaces, and leaves this host unchanged. Failure logs are kept in .build/applications/failed.
What it asserts: "Real applications" in deploy/handbook/testing.md.
"""

import argparse
import shutil
import subprocess
import sys
import tempfile
import time
from itertools import zip_longest
from pathlib import Path

from testbed.suites.applications.cluster import MODES
from testbed.suites.applications.products import INSTALLED, Gitea
from testbed.support.programs import NEEDS_PROGRAMS

RUNS = [*((name, mode) for name in ("gitea", "django") for mode in MODES), ("both", "tcp"), ("gitea", "restores")]
RUNS += [("both", "lifecycle"), ("gitea", "two-sites"), ("shop", "files")]
RUNS += [("gitea", "fail-open")]
#: The runs that have a script of their own.
SCRIPTS = {"restores": "restores.py", "lifecycle": "lifecycle.py", "two-sites": "lifecycle.py", "files": "files.py"}
SCRIPTS["fail-open"] = "fail_open.py"
APART = ["unshare", "--mount", "--net", "--pid", "--mount-proc", "--kill-child"]


def passes(binaries: str, name: str, mode: str) -> bool:
    if name in ("gitea", "both") and not Gitea.PROGRAM.exists():
        print(f"SKIPPED {name} {mode}: Gitea comes from conda-forge, and there is no micromamba", flush=True)
        return True
    print(f"== {name} {mode}", flush=True)
    began = time.monotonic()
    logs = INSTALLED / "failed" / f"{name}-{mode}"
    shutil.rmtree(logs, ignore_errors=True)
    with tempfile.TemporaryDirectory(prefix="holdfast-applications-") as work:
        script = Path(__file__).with_name(SCRIPTS.get(mode, "claims.py"))
        command = [*APART, sys.executable, "-B", str(script), binaries, work, str(logs), name, mode]
        has_passed = subprocess.run(command, stdin=subprocess.DEVNULL, check=False).returncode == 0
    print(f"{'ok' if has_passed else 'FAILED':<8}{time.monotonic() - began:5.0f} s  {name} {mode}", flush=True)
    return has_passed


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/dev/suite applications")
    parser.add_argument("--binaries")
    parser.add_argument("words", nargs="*", metavar="APPLICATION MODE")
    options = parser.parse_args()
    words: list[str] = options.words
    if len(words) < 2:
        runs = [(name, mode) for name, mode in RUNS if words in ([], [name])]
    else:
        runs = list(zip_longest(words[::2], words[1::2], fillvalue=""))
    if not runs or not set(runs) <= set(RUNS):
        parser.error(f"there is no such run; choose one of: {', '.join(map(' '.join, RUNS))}")
    if not options.binaries:
        return NEEDS_PROGRAMS
    failed = [f"{name} {mode}" for name, mode in runs if not passes(options.binaries, name, mode)]
    if failed:
        print(f"deploy/dev/suite applications: failed: {', '.join(failed)}; the logs are in {INSTALLED / 'failed'}", file=sys.stderr)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
