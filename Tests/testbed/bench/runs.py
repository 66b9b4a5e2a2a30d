"""Measurements, each by a script in namespaces of its own."""

import json
import statistics
import subprocess
import sys
from pathlib import Path

from testbed.support.apart import BOUND
from testbed.support.programs import Failure

HERE = Path(__file__).parent


def apart(chosen, script, *arguments):
    """The facts that a script finds in namespaces of its own."""
    command = [*BOUND, sys.executable, "-B", HERE / script, "--binaries", chosen.binaries, *map(str, arguments)]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True)
    if done.returncode != 0:
        raise Failure(f"{script} {' '.join(map(str, arguments))} failed: {done.stdout.strip()}")
    return json.loads(done.stdout.splitlines()[-1])


def spread(values):
    return {"min": min(values), "median": round(statistics.median(values), 3), "max": max(values)}
