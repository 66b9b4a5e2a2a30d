"""A system of its own on this machine, with its own network once systemd runs there."""

import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from testbed.support.programs import DEADLINE, Failure, Program, children, run

# What is told about directories of this machine would mislead there.
ENVIRONMENT = ["env", "--unset=TMPDIR", "--unset=PYTHONPATH", "HOME=/root", "DEBIAN_FRONTEND=noninteractive"]


class Host:
    """A directory to change into at first, and a host of its own when it has booted. /srv there is the directory around it."""

    def __init__(self, work: Path) -> None:
        self.work, self.root = work, work / "host"
        self.entering = ["chroot", str(self.root)]

    def boot(self, target: str) -> None:
        machine = Program(
            ["systemd-nspawn", "--quiet", "--directory", self.root, "--register=no", "--keep-unit", "--private-network", "--console=pipe",
             "--bind-ro", f"{self.work}:/srv", "--boot", "--", f"--unit={target}"], self.work / "machine.log", self.work)
        first = wait_for("a first process", lambda: children(machine.process.pid))[0]
        self.entering = ["nsenter", f"--target={first}", "--all", "--root", "--wd"]
        wait_for(target, lambda: self.state(target) == "active")

    def run(self, *command: object) -> str:
        return run(*self.entering, *ENVIRONMENT, *command)

    def apt(self, *order: str) -> None:
        self.run("apt-get", "--quiet", "--yes", *order)

    def state(self, unit: str) -> str:
        return self.show(unit, "ActiveState")

    def process(self, unit: str) -> str:
        return self.show(unit, "MainPID")

    def show(self, unit: str, fact: str) -> str:
        try:
            return self.run("systemctl", "show", "--value", "--property", fact, unit).strip()
        except Failure:
            # systemd has not begun to answer.
            return ""

    def read(self, path: str) -> str:
        return (self.root / path).read_text()

    def write(self, path: str, text: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)


def wait_for(what: str, question: Callable[[], Any]) -> Any:
    end = time.monotonic() + DEADLINE
    while time.monotonic() < end:
        if answer := question():
            return answer
        time.sleep(0.1)
    raise Failure(f"waited {DEADLINE} s in vain for {what}")
