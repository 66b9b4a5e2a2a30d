"""Runs cases on a few clusters side by side. A cluster takes one case after another, for as long as it returns to its first state."""

import json
import subprocess
import sys
import tempfile
from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from queue import SimpleQueue
from threading import Thread

from testbed.paths import BUILD
from testbed.suites.self_failures.trial import Result
from testbed.support.apart import BOUND

LOGS: Path = BUILD / "self-failures"
HOLDFAST: Path = Path(__file__).with_name("worker.py")


def results(worker: Path, binaries: str, names: list[str], at_once: int, logs: Path = LOGS) -> Iterator[Result]:
    """In the order in which the cases end. The clusters end with this process."""
    waiting: deque[str] = deque(names)
    ended: SimpleQueue[Result | None] = SimpleQueue()

    def use_cluster(name: str) -> None:
        with tempfile.TemporaryDirectory(prefix="holdfast-self-failures-") as work, subprocess.Popen(
                [*BOUND, sys.executable, "-B", worker, binaries, work, logs], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                bufsize=0) as process:
            assert process.stdin and process.stdout
            while True:
                with suppress(BrokenPipeError):
                    process.stdin.write(f"{name}\n".encode())
                line: bytes = process.stdout.readline()
                result: Result = Result(**json.loads(line)) if line else Result(name, failure=f"{worker.name} has crashed")
                ended.put(result)
                if not result.is_reusable:
                    return
                name = waiting.popleft()

    def work_off() -> None:
        try:
            # The queue is empty.
            with suppress(IndexError):
                while True:
                    use_cluster(waiting.popleft())
        finally:
            ended.put(None)

    for _ in range(at_once):
        Thread(target=work_off, daemon=True).start()
    count: int = 0
    for _ in range(at_once):
        for result in iter(ended.get, None):
            count += 1
            yield result
    if count < len(names):
        raise RuntimeError(f"{len(names) - count} cases have no result")


def describe(result: Result) -> str:
    gap: str = "no write refused" if result.gap is None else f"{result.gap} s without writes"
    page: str = "no page" if result.page_seconds is None else f"paged after {result.page_seconds} s: {result.page_title}"
    return ", ".join([gap + ("" if result.has_resumed else " until the repair"), *["failed over"] * result.has_moved, page])
