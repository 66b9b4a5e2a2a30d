"""Crash injection: kills programs after their disk writes and restarts them, so that they crash between any two records."""

import random
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Self

from testbed.clusters.printshop.cluster import Cluster
from testbed.support.programs import run

SOURCE = Path(__file__).with_name("dies.c")


def crash(cluster: Cluster, name: str) -> None:
    """Kills a program once. It is restarted here only if no supervisor does that: both together would start two."""
    unit = cluster.units.named(name)
    if unit.restart_after is None:
        cluster.units.kill(name)
        cluster.units.start(name)
    elif program := unit.program:
        program.process.kill()


class Deaths:
    """During the block, each process is killed right after a randomly chosen one of its first writes to certain files.

    Always killing at the first write would prevent progress, because intent is logged before the action. After a run without
    progress, later runs get one more write, because startup writes too. After enough crashes the program is left running.
    """

    #: The crash limit. Only runs that made progress count.
    MOST = 12

    def __init__(self, cluster: Cluster, names: list[str], files: str, writes: int, progress: Callable[[], int]) -> None:
        """`files` is a substring of the paths that count, `writes` the limit per run; `progress` returns a progress counter."""
        self.units, self.names, self.files, self.progress = cluster.units, names, files, progress
        self.writes = writes
        self.environment = cluster.environment
        self.library = cluster.directory / "dies.so"
        run("gcc", "-shared", "-fPIC", "-o", self.library, SOURCE)
        self.count = 0
        self.is_over = threading.Event()
        self.threads = [threading.Thread(target=self.haunt, args=[name], daemon=True) for name in names]

    def __enter__(self) -> Self:
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.is_over.set()
        for name, thread in zip(self.names, self.threads, strict=True):
            thread.join()
            unit = self.units.named(name)
            self.units.kill(name)
            unit.environment, unit.restart_after = self.environment, None
            self.units.start(name)

    def haunt(self, name: str) -> None:
        unit = self.units.named(name)
        unit.restart_after = 0
        self.units.kill(name)
        first, reached, dice = 1, self.progress(), random.Random(name)
        while not self.is_over.is_set():
            death = {"LD_PRELOAD": str(self.library), "DIES_ON": self.files, "DIES_AT": str(first + dice.randrange(self.writes))}
            unit.environment = self.environment | (death if self.count < self.MOST else {})
            self.units.start(name)
            while unit.is_running and not self.is_over.is_set():
                time.sleep(0.02)
            if not unit.is_running:
                self.units.kill(name)
                now = self.progress()
                if now > reached:
                    self.count, reached = self.count + 1, now
                else:
                    first += 1
