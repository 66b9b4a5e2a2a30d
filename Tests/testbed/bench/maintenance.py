"""Routine work on supervised PostgreSQL servers. None of it justifies a failover, or a restart by an agent."""

import random
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path

from testbed.bench.supervised import Supervised
from testbed.clients.orders import orders
from testbed.hosts.regions import EAST, WEST
from testbed.support.programs import Failure

#: In seconds. A shorter soak has one shorter cycle.
CYCLE: int = 120
#: About 1 MB of WAL per cycle, which replication over a lossy link keeps up with.
BATCH: str = "BEGIN; TRUNCATE batch; INSERT INTO batch SELECT repeat('x', 150) FROM generate_series(1, 5000)"
TASKS: dict[str, str] = {"checkpoints": "forced checkpoints", "long_transactions": "long transactions",
                         "primary_restarts": "ordinary restarts of the primary",
                         "standby_restarts": "ordinary restarts of the standby"}
FIGURES: dict[str, str] = TASKS | {
    "maintenance_failures": "maintenance tasks that failed", "needless_restarts": "needless restarts by an agent",
    "refused_outside_restarts": "refused writes outside the primary's restarts"}


class Maintenance:
    def __init__(self, servers: Supervised) -> None:
        self.servers = servers
        self.done: Counter[str] = Counter()
        self.failures: list[str] = []
        #: When each restart of the primary began and ended.
        self.restarts: list[tuple[float, float]] = []
        # Without fsync a checkpoint never waits for the disk.
        servers.on(EAST).set(fsync="on")
        servers.ask(EAST, "SELECT pg_reload_conf(); CREATE TABLE batch (filler text)")

    @contextmanager
    def running(self, seconds: int) -> Iterator[None]:
        """Works in the background. Leaving the `with` waits for the current cycle."""
        is_over = threading.Event()
        with ThreadPoolExecutor(1) as pool:
            work = pool.submit(self.run, seconds, is_over)
            try:
                yield
            finally:
                is_over.set()
            work.result()

    def run(self, seconds: int, is_over: threading.Event) -> None:
        """Runs as many cycles as fit."""
        length, began = min(CYCLE, seconds), time.monotonic()
        for number in range(seconds // length):
            if is_over.wait(max(0, began + number * length - time.monotonic())):
                return
            self.cycle(length)

    def cycle(self, length: int) -> None:
        transaction = f"{BATCH}; SELECT pg_sleep({length / 2}); COMMIT"
        with ThreadPoolExecutor(1) as pool:
            session = pool.submit(self.attempt, "long_transactions", lambda: self.servers.ask(EAST, transaction))
            time.sleep(random.uniform(length / 8, length / 4))
            self.attempt("checkpoints", lambda: self.servers.ask(EAST, "CHECKPOINT"))
            self.attempt("standby_restarts", lambda: self.servers.control(WEST, "restart"))
            session.result()
        time.sleep(random.uniform(0, length / 8))
        began = time.time()
        self.attempt("primary_restarts", lambda: self.servers.control(EAST, "restart"))
        self.restarts.append((began, time.time()))

    def attempt(self, name: str, task: Callable[[], object]) -> None:
        """A false failover or a needless restart can make a task fail, and the soak must go on to report that."""
        try:
            task()
            self.done[name] += 1
        except Failure as failure:
            self.failures.append(f"one of the {TASKS[name]} failed: {failure}")

    def figures(self, client: Path, began: float) -> dict[str, int]:
        refused = sum(following.number - one.number - 1 for one, following in pairwise(orders(client))
                      if following.taken > began
                      and not any(one.asked < end and start < following.taken for start, end in self.restarts))
        return {name: self.done[name] for name in TASKS} | {
            "maintenance_failures": len(self.failures), "needless_restarts": len(self.servers.agent_restarts()),
            "refused_outside_restarts": refused}
