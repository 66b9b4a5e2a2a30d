"""One test cluster, in namespaces that pool.py has made. It reads a case's name from each line, and prints each result as JSON.

    worker.py BINARIES WORK LOGS
"""

import fcntl
import json
import shutil
import sys
import time
from collections.abc import Callable
from dataclasses import asdict
from pathlib import Path

from testbed.suites.applications.cluster import make_image, wait_for
from testbed.suites.self_failures.cases import CASES
from testbed.suites.self_failures.holdfast import Holdfast
from testbed.suites.self_failures.system import System
from testbed.suites.self_failures.trial import Result, Trial
from testbed.support.programs import Failure, Program, run


def set_up(system: System) -> None:
    # One cluster at a time: setting up takes the processors, and the others' leases are short.
    with open(__file__) as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        system.set_up()
    began: float = time.monotonic()
    wait_for("the cluster to be ready, and to take writes", lambda: system.takes_writes(system.home, since=began) and system.is_ready())


def serve(make: Callable[[Path], System], expects_pages: bool) -> None:
    """Ends with its input, or after a case that leaves the cluster unfit for another."""
    binaries, work, logs = map(Path, sys.argv[1:4])
    # What systemd-nspawn keeps in /run, and the disks of the hosts, are gone with this process.
    for place in "/run", work:
        run("mount", "-t", "tmpfs", "tmpfs", place)
    make_image(work, binaries)
    system: System = make(work)
    try:
        for number, name in enumerate(map(str.strip, sys.stdin)):
            try:
                if number == 0:
                    set_up(system)
                result: Result = Trial(system, CASES[name], expects_pages).run()
            except Failure as failure:
                result = Result(name, failure=f"the test cluster could not be made: {failure}")
            shutil.rmtree(logs / name, ignore_errors=True)
            if result.violations or result.failure:
                system.cluster.keep_logs(logs / name)
            print(json.dumps(asdict(result)), flush=True)
            if not result.is_reusable:
                return
    finally:
        system.cluster.close()
        Program.end_all()


if __name__ == "__main__":
    serve(Holdfast, expects_pages=True)
