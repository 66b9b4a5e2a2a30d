"""Upgrades six hosts with systemd from the previous release's Debian packages, by the commands of deploy/guide/operate/upgrading.md and
under write load. No write may be refused or lost, and no fence may close. The new CLI must work throughout, and the old one
unless it is refused with the upgrade step. Then the active region is partitioned, and must fail over.

  deploy/dev/suite upgrade --binaries DIRECTORY   packages these programs, which must be a release build with --static-swift-stdlib
  deploy/dev/suite upgrade --to PACKAGES          uses a directory that deploy/package has filled
  deploy/dev/suite upgrade --from PACKAGES …      the same for the previous release
  deploy/dev/suite upgrade … SCENARIO             only one of them: three (controllers, on etcd) or one

deploy/guide/changelog.md names the previous release and its commit. Without --from, the first run builds that commit, which takes half
an hour, and keeps its packages in .build/releases. Failure logs are kept in .build/upgrade.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from testbed.paths import BUILD, DEPLOY
from testbed.suites.upgrade import releases
from testbed.suites.upgrade.claims import SCENARIOS
from testbed.support.programs import NEEDS_PROGRAMS, Failure

LOGS: Path = BUILD / "upgrade"
#: A scenario leaves this host's network only after apt has filled its image.
APART: list[str] = ["setpriv", "--pdeathsig", "KILL", "unshare", "--mount", "--pid", "--mount-proc", "--kill-child"]


def directory_of_packages(text: str) -> Path:
    try:
        releases.version(Path(text))
    except Failure as failure:
        raise argparse.ArgumentTypeError(str(failure)) from failure
    return Path(text).resolve()


def passes(old: Path, new: Path, name: str) -> bool:
    print(f"== {name}: from {releases.version(old)} to {releases.version(new)}", flush=True)
    shutil.rmtree(LOGS / name, ignore_errors=True)
    with tempfile.TemporaryDirectory(prefix="holdfast-upgrade-") as work:
        script: Path = Path(__file__).with_name("claims.py")
        command: list[str] = [*APART, sys.executable, "-B", *map(str, (script, old, new, work, LOGS / name, name))]
        return subprocess.run(command, stdin=subprocess.DEVNULL, check=False).returncode == 0


def run_scenarios(options: argparse.Namespace) -> None:
    with tempfile.TemporaryDirectory(prefix="holdfast-packages-") as output:
        # First, so that unsuitable programs are refused before the long build.
        new: Path = options.new or releases.package(options.binaries, Path(output))
        old: Path = options.old or releases.previous().packages()
        releases.expect_newer(new, old)
        failed: list[str] = [name for name in SCENARIOS if options.scenario in (None, name) and not passes(old, new, name)]
    if failed:
        raise Failure(f"failed: {', '.join(failed)}; the logs are in {LOGS}")


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/dev/suite upgrade")
    parser.add_argument("--binaries", type=Path, metavar="DIRECTORY")
    parser.add_argument("--from", dest="old", type=directory_of_packages, metavar="PACKAGES")
    parser.add_argument("--to", dest="new", type=directory_of_packages, metavar="PACKAGES")
    parser.add_argument("scenario", nargs="?", choices=list(SCENARIOS))
    options: argparse.Namespace = parser.parse_args()
    if not options.binaries:
        if os.environ.get("HOLDFAST_PREBUILT"):
            return NEEDS_PROGRAMS
        if not options.new:
            parser.error("a debug build cannot be packaged: run deploy/package, and pass --to .build/packages; "
                         "or name a release build with --binaries")
        # No programs are needed, so the launcher does not get as far as its own installation.
        if code := subprocess.run([DEPLOY / "dev/install", "package", "applications"], check=False).returncode:
            return code
    try:
        run_scenarios(options)
    except Failure as failure:
        print(f"deploy/dev/suite upgrade: {failure}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
