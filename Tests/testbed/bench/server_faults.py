"""Faults of a PostgreSQL server alone. They need only its data directory, so they are the same whoever manages it."""

import os
import signal
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from testbed.support.answer import expect


def processes(data: Path) -> set[int]:
    """postmaster.pid would not do: Patroni's server runs in a nested PID namespace."""
    found: set[int] = set()
    for entry in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if (entry / "cwd").samefile(data) and (entry / "exe").readlink().name == "postgres":
                found.add(int(entry.name))
    return found


def send(number: signal.Signals, pids: set[int]) -> None:
    for pid in pids:
        with suppress(ProcessLookupError):
            os.kill(pid, number)


def hang(data: Path) -> None:
    stopped: set[int] = set()
    # The postmaster may fork between the scan and the signal.
    while running := processes(data) - stopped:
        send(signal.SIGSTOP, running)
        stopped |= running
    expect(bool(stopped), f"a server runs in {data}")


def kill(data: Path) -> None:
    # Otherwise the postmaster could react to the death of a child.
    hang(data)
    send(signal.SIGKILL, processes(data))


def make_unstartable(data: Path) -> None:
    # Patroni would rewrite postgresql.conf.
    with open(data / "postgresql.auto.conf", "a") as settings:
        settings.write("shared_preload_libraries = 'uninstalled'\n")
    kill(data)


FAULTS: dict[str, Callable[[Path], None]] = {"killed": kill, "unstartable": make_unstartable, "hung": hang}
