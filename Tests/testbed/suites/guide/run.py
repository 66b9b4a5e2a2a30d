"""Runs the commands of the guide as its readers do: scripts of deploy on this machine, and the programs in a laboratory."""

import os
import re
import subprocess
import time
from pathlib import Path

from testbed.paths import ROOT
from testbed.suites.guide.shown import OWN, Shown
from testbed.suites.guide.ways import NAMES, NOT_RUN, TUTORIALS, WAYS, WAYS_WITH_FAULTS
from testbed.suites.guide.words import MISSING, UNKNOWN
from testbed.support.answer import USAGE
from testbed.support.programs import Failure

GIVEN = '. "$root/Tests/testbed/suites/guide/given.sh"; cd "$place"; '
LONGEST = "30m"
LAST_LINES = 15


def way(line: str, table: dict[str, str]) -> str | None:
    """What the table says of the longest beginning of this line."""
    found = [beginning for beginning in table if f"{line} ".startswith(f"{beginning} ")]
    return table[max(found, key=len)] if found else None


def script(line: str) -> str:
    named = line
    for pattern, name in NAMES.items():
        named = re.sub(pattern, name, named)
    return (way(line, WAYS | WAYS_WITH_FAULTS) or "{}").replace("{}", named)


class Reader:
    """Who types the commands; the directory is for what they write, and for the laboratory."""

    def __init__(self, binaries: Path, directory: Path) -> None:
        self.lab = ["deploy/lab", "--binaries", str(binaries)]
        self.desk = directory / "desk"
        self.desk.mkdir()
        # PostgreSQL in the laboratory runs as a user of its own.
        directory.chmod(0o711)
        self.environment = os.environ | {"root": str(ROOT), "binaries": str(binaries), "desk": str(self.desk), "HOLDFAST_LAB": str(directory / "lab")}

    def read(self, shown: list[Shown]) -> list[str]:
        """Runs them, the same line on several pages once, and returns what fails."""
        lines: dict[str, Shown] = {}
        for one in shown:
            if one.page not in TUTORIALS:
                lines.setdefault(one.line.removeprefix("sudo ").removeprefix("./"), one)
        chosen = [(line, one) for line, one in lines.items() if way(line, NOT_RUN) is None]
        scripts = [(line, one) for line, one in chosen if line.startswith("deploy/")]
        programs = [(line, one) for line, one in chosen if line.startswith(OWN)]
        try:
            failed = [str(one) for line, one in scripts if not self.attempt(line, one, ROOT)]
            if programs:
                self.must(*self.lab, "down")
                self.must(*self.lab, "up")
                self.must(*self.lab, "shell", "office", *self.shell("begin", self.desk))
            return failed + [str(one) for line, one in programs if not self.attempt_in_lab(line, one)]
        finally:
            self.must(*self.lab, "down")

    def attempt_in_lab(self, line: str, one: Shown) -> bool:
        if way(line, WAYS_WITH_FAULTS):
            return self.attempt(line, one, ROOT)
        return self.attempt(line, one, self.desk, *self.lab, "shell", host(line))

    def attempt(self, line: str, one: Shown, place: Path, *entering: str) -> bool:
        began = time.monotonic()
        code, words = self.run(*entering, *self.shell(script(line), place))
        # A sentence may leave out arguments. The programs end with the same code if a name is unknown, which is a fault.
        is_incomplete = bool(MISSING.search(words)) if line.startswith(OWN) else not UNKNOWN.search(words)
        is_right = code == 0 or one.is_mention and code == USAGE and is_incomplete
        print(f"{'ok' if is_right else 'FAILED':<8}{time.monotonic() - began:6.1f} s  {one}", flush=True)
        if not is_right:
            print(*(f"    {words}" for words in [*words.splitlines()[-LAST_LINES:], f"ended with {code}"]), sep="\n", flush=True)
        return is_right

    def shell(self, text: str, place: Path) -> list[str]:
        return ["env", f"place={place}", "bash", "-euo", "pipefail", "-c", GIVEN + text]

    def must(self, *command: str) -> None:
        code, words = self.run(*command)
        if code != 0:
            raise Failure(f"{' '.join(command)} ended with {code}: {words}")

    def run(self, *command: str) -> tuple[int, str]:
        done = subprocess.run(["timeout", LONGEST, *command], check=False, cwd=ROOT, env=self.environment, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return done.returncode, done.stdout


def host(line: str) -> str:
    return "office" if line.startswith("holdfast ") else "us-east-1"
