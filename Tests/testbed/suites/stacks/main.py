"""Tests what `holdfast init --aws` generates, against a stand-in for AWS.

  deploy/dev/suite stacks                          every scenario, in sequence
  deploy/dev/suite stacks templates                cfn-lint, and a deployment of each kind of template; it starts no host
  deploy/dev/suite stacks automatic | monitored    the tutorial, with each instance's user data run in a container with systemd
  deploy/dev/suite stacks --binaries DIRECTORY …   uses prebuilt binaries

With REWRITE=1, automatic captures the output that the tutorial shows.
A scenario has its own namespaces, without a route to AWS. Failure logs are kept in .build/stacks.
"""

import argparse
import os
import subprocess
import sys
import tempfile

from testbed.paths import BUILD
from testbed.suites.applications.main import APART
from testbed.support.programs import NEEDS_PROGRAMS

SCENARIOS: dict[str, str] = {"templates": "templates", "monitored": "tutorial", "automatic": "tutorial"}
PORT: int = 5000
ENVIRONMENT: dict[str, str] = {
    "AWS_ENDPOINT_URL": f"http://127.0.0.1:{PORT}", "AWS_ACCESS_KEY_ID": "operator", "AWS_SECRET_ACCESS_KEY": "secret",
    "AWS_EC2_METADATA_DISABLED": "true", "AWS_MAX_ATTEMPTS": "1", "MOTO_EC2_LOAD_DEFAULT_AMIS": "false"}


def passes(binaries: str, name: str) -> bool:
    print(f"== {name}", flush=True)
    with tempfile.TemporaryDirectory(prefix="holdfast-stacks-") as work:
        path = f"{work}:{binaries}:/usr/sbin:/usr/bin:/sbin:/bin"
        inherited = {key: os.environ[key] for key in ("PYTHONPATH", "REWRITE") if key in os.environ}
        environment = ENVIRONMENT | inherited | {"HOME": work, "PATH": path}
        command = [*APART, str(BUILD / "python/bin/python3"), "-Bm", f"testbed.suites.stacks.{SCENARIOS[name]}", binaries, name]
        return subprocess.run(command, stdin=subprocess.DEVNULL, cwd=work, env=environment, check=False).returncode == 0


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/dev/suite stacks")
    parser.add_argument("--binaries")
    parser.add_argument("scenario", nargs="?", choices=list(SCENARIOS))
    options = parser.parse_args()
    if not options.binaries:
        return NEEDS_PROGRAMS
    failed = [name for name in SCENARIOS if options.scenario in (None, name) and not passes(options.binaries, name)]
    if failed:
        print(f"deploy/dev/suite stacks: failed: {', '.join(failed)}", file=sys.stderr)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
