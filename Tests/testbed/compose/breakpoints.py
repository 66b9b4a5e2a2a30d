"""Holds Holdfast after a chosen call of `docker` or another program, so that a scenario can examine or break something at that moment."""

import os
import signal
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from testbed.compose.engine import LONGEST, PACKAGES
from testbed.compose.plans import Plan
from testbed.support.answer import expect
from testbed.support.claims import wait_for
from testbed.support.programs import Program, children

MUTATING = "^(load|run|rm|stop|start|tag|(network|volume) (create|rm)|compose .* (create|start))( |$)"

# Holdfast passes docker few variables, so the settings are part of the script.
SHIM = """#!/bin/sh
printf '%s\\n' "$*" | head -n 1 | grep -E '{pattern}' >>'{calls}' || exec '{program}' "$@"
number=$(wc -l <'{calls}')
'{program}' "$@"
code=$?
if [ "$number" = {number} ]; then
    touch '{held}'
    while [ -e '{held}' ]; do sleep 0.1; done
fi
exit $code
"""


class Breakpoints:
    def __init__(self, plan: Plan, program: Path = PACKAGES / "usr/bin/docker") -> None:
        self.plan, self.program, self.directory = plan, program, plan.engine.directory
        self.calls, self.held = self.directory / "calls", self.directory / "held"

    def watch(self, pattern: str, number: int = 0) -> None:
        """Lists the matching calls in `calls`, and holds the one with that number."""
        self.calls.write_text("")
        script = SHIM.format(pattern=pattern, number=number, calls=self.calls, held=self.held, program=self.program)
        self.plan.engine.run("install", "/dev/stdin", self.directory / "bin" / self.program.name, input=script)

    @contextmanager
    def after(self, pattern: str, words: tuple[str, ...], number: int = 1) -> Iterator[Program]:
        """Starts Holdfast, and runs the block when the call has taken effect but has not returned."""
        self.watch(pattern, number)
        log = self.directory / "holdfast.log"
        log.unlink(missing_ok=True)
        program = Program(self.plan.engine.command("holdfast", *words, directory=self.plan.project.directory), log, "/")
        wait_for(f"call {number} of {pattern}", lambda: self.held.exists() or not program.is_running, LONGEST)
        expect(self.held.exists(), f"Holdfast makes call {number} of {pattern}: {program.last_words()}")
        yield program
        self.held.unlink()


def crash(program: Program) -> None:
    """Kills it and its descendants. All are stopped first, so that none can react to the end of another."""
    family = [program.process.pid]
    for number in signal.SIGSTOP, signal.SIGKILL:
        for pid in family:
            with suppress(ProcessLookupError):
                os.kill(pid, number)
            family.extend(child for child in children(pid) if child not in family)
    program.kill()


def expect_end(program: Program, code: int, text: str = "") -> None:
    wait_for("Holdfast to end", lambda: not program.is_running, LONGEST)
    expect(program.process.returncode == code and text in program.log.read_text(),
           f"Holdfast ends with {code} and prints {text!r}: {program.last_words()}")
