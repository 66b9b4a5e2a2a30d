"""Tests the claims on one cluster. Run in namespaces of its own: runner.py BINARIES DISKS LOGS VERSION START ROUNDS CLAIM…"""

import os
import shutil
import sys
import time
from collections.abc import Callable
from pathlib import Path

from testbed.hosts.host import Diary
from testbed.suites.patroni import claims
from testbed.suites.patroni.guarded import Guarded
from testbed.support.programs import Failure, run

STARTS: dict[str, Callable[[Guarded], None]] = {
    "init": claims.two_commands_adopt_the_clusters, "watch-only": claims.an_application_is_watched_and_then_guarded}


def main() -> int:
    if os.getppid() != 1 or run("ip", "-oneline", "link", "show", "up"):
        sys.exit("a run would change this machine unless it has namespaces of its own: run deploy/dev/suite patroni")
    binaries, disks, logs = map(Path, sys.argv[1:4])
    version, start, rounds, *names = sys.argv[4:]
    known: dict[str, Callable[[Guarded], None]] = STARTS | claims.all_claims(int(rounds))
    run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", disks)
    # Restored copies are kept there, under names that the next run would use again.
    run("mount", "-t", "tmpfs", "tmpfs", "/var/tmp")
    world = Guarded(binaries, disks, Diary(logs / "diary"), version)
    world.start()
    world.prepare_hosts()
    for name in start, *names:
        began: float = time.monotonic()
        try:
            known[name](world)
            world.expect_one_writer()
        except Failure as failure:
            print(f"FAILED {time.monotonic() - began:4.0f} s  {name}, with Patroni {version}: {failure}\nthe diary and the logs: {logs}")
            for command in "status", "ready", "journal tail -n 100":
                world.holdfast(command)
            for host in world.hosts:
                shutil.copytree(host.disks["/var/log"], logs / host.label)
            return 1
        print(f"ok     {time.monotonic() - began:4.0f} s  {name}, with Patroni {version}", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
