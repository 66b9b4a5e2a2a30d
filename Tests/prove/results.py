"""Each part's last pass and last outcome. The file is tracked, so that every clone knows them."""

import hashlib
from dataclasses import astuple, dataclass
from datetime import UTC, datetime
from enum import StrEnum
from pathlib import Path

from prove.repository import ROOT, UsageError, changes_since
from prove.table import Part

RESULTS: Path = ROOT / "deploy/dev/prove.d/results.tsv"
HEADER: str = "# Written by deploy/dev/prove: part, last outcome, and the last pass (commit, end in UTC, duration, digest of its commands)."
NEVER: str = "-"


class Outcome(StrEnum):
    PASSED = "passed"
    FAILED = "failed"
    #: It was interrupted, or skipped tests because this machine lacks a tool.
    INCOMPLETE = "incomplete"


@dataclass
class Result:
    outcome: Outcome
    commit: str = NEVER
    ended: str = NEVER
    duration: str = NEVER
    commands: str = NEVER


def digest(part: Part) -> str:
    """Of this release's share, which a run of all cases includes."""
    return hashlib.sha256("\n".join(part.commands(everything=False)).encode()).hexdigest()[:8]


def read() -> dict[str, Result]:
    results: dict[str, Result] = {}
    for number, line in enumerate(RESULTS.read_text().splitlines() if RESULTS.exists() else [], 1):
        # A merge conflict during a run must not lose its results. Both sides' lines are true, so either may stay.
        if not line.strip() or line[0] in "#<|=>":
            continue
        try:
            name, outcome, commit, ended, duration, commands = line.split()
            results[name] = Result(Outcome(outcome), commit, ended, duration, commands)
        except ValueError as error:
            raise UsageError(f"{RESULTS}:{number}: this is not a result: delete the line") from error
    return results


def record(part: Part, outcome: Outcome, commit: str, duration: str) -> None:
    results = read()
    if outcome is Outcome.PASSED:
        results[part.name] = Result(outcome, commit, f"{datetime.now(UTC):%Y-%m-%dT%H:%M}", duration, digest(part))
    else:
        results.setdefault(part.name, Result(outcome)).outcome = outcome
    lines = ["\t".join([name, *astuple(results[name])]) for name in sorted(results)]
    draft = RESULTS.with_suffix(".new")
    draft.write_text("\n".join([HEADER, *lines, ""]))
    draft.replace(RESULTS)


def staleness(part: Part, result: Result | None) -> str | None:
    """Why the part has to run again; None if its last pass holds for the working tree."""
    if result is None:
        return "never run"
    if result.outcome is not Outcome.PASSED:
        return f"last run {result.outcome}"
    if changes_since(result.commit) is None:
        return "this clone lacks that commit"
    if path := part.first_change(result.commit):
        return f"{path} changed"
    return None if result.commands == digest(part) else "its commands changed"
