"""Spreads seeds and redundant combinations over successive releases. A pinned case runs for every release."""

import os
import re
import subprocess
from dataclasses import dataclass
from functools import cache, cached_property
from pathlib import Path

from prove.repository import ROOT, UsageError

CHANGELOG: Path = ROOT / "deploy/guide/changelog.md"
PINNED: Path = ROOT / "deploy/dev/prove.d/pinned.tsv"
FAILED_CASE: re.Pattern[str] = re.compile(r"^FAILED +[\d.]+ s  ([^:\n]+)", re.MULTILINE)


@cache
def releases() -> int:
    """Unlike any digit of the version, this count grows by one with every release."""
    return len(re.findall(r"^## \d+\.\d+\.\d+", CHANGELOG.read_text(), re.MULTILINE)) if CHANGELOG.exists() else 0


def pins() -> dict[str, list[str]]:
    """The pinned cases of each part."""
    cases: dict[str, list[str]] = {}
    for number, line in enumerate(PINNED.read_text().splitlines() if PINNED.exists() else [], 1):
        # As in the results, both sides of a merge conflict count.
        if not line.strip() or line[0] in "#<|=>":
            continue
        if len(fields := line.split("\t")) != 3:
            raise UsageError(f"{PINNED}:{number}: write the part, the case and the reason, separated by tabs")
        cases.setdefault(fields[0], []).append(fields[1])
    return cases


@dataclass
class Rotation:
    part: str
    #: A shell command that prints the cases, one a line. Text after two spaces is a description.
    command: str
    turns: int

    @cached_property
    def listed(self) -> list[str]:
        environment = os.environ | {"PYTHONPATH": str(ROOT / "Tests"), "cycle": str(releases() // self.turns + 1)}
        done = subprocess.run(["bash", "-eo", "pipefail", "-c", self.command], cwd=ROOT, env=environment, capture_output=True,
                              text=True, check=False)
        cases = [line.partition("  ")[0] for line in done.stdout.splitlines()]
        if done.returncode != 0 or len(cases) < self.turns:
            raise UsageError(f"part {self.part}: `{self.command}` must list at least {self.turns} cases: {done.stderr.strip()}")
        return cases

    @cached_property
    def pinned(self) -> list[str]:
        return pins().get(self.part, [])

    def cases(self, everything: bool) -> list[str]:
        """Shares go by position in the whole list, so a new pin moves no other case to another turn."""
        due = self.listed if everything else self.listed[releases() % self.turns::self.turns]
        return sorted({*due, *self.pinned})

    def pin_failures(self, output: str, commit: str) -> list[str]:
        """Returns the cases that the output reports as failed."""
        failed = sorted(set(FAILED_CASE.findall(output)) & set(self.cases(everything=True)))
        if new := [case for case in failed if case not in pins().get(self.part, [])]:
            lines = PINNED.read_text().splitlines() if PINNED.exists() else []
            PINNED.write_text("\n".join([*lines, *(f"{self.part}\t{case}\tfailed at {commit}" for case in new), ""]))
        return failed
