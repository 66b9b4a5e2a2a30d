"""Reads deploy/dev/prove.d/parts.toml, which documents the keys."""

import fnmatch
import math
import re
import tomllib
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

from prove import harness, prose
from prove.repository import ROOT, UsageError, changes_since, present
from prove.rotation import Rotation

TABLE: Path = ROOT / "deploy/dev/prove.d/parts.toml"
#: A longer part costs too much to repeat after a failure.
MAX_MINUTES: int = 40


@dataclass
class Paths:
    """Files and folders, as shell patterns. A leading ! excludes."""

    patterns: list[str]

    @cached_property
    def expression(self) -> re.Pattern[str]:
        def any_of(patterns: list[str]) -> str:
            return "|".join(fnmatch.translate(one + suffix) for one in patterns for suffix in ("", "/*")) or "(?!)"

        excluded = any_of([one[1:] for one in self.patterns if one.startswith("!")])
        return re.compile(f"(?!{excluded})(?:{any_of([one for one in self.patterns if not one.startswith('!')])})")

    def among(self, files: list[str]) -> list[str]:
        return list(filter(self.expression.match, files))


@dataclass
class Part:
    name: str
    #: With all of its cases.
    full_minutes: int
    run: list[str]
    covers: Paths
    install: list[str] = field(default_factory=list)
    may_skip: list[str] = field(default_factory=list)
    slots: int = 1
    compiles: bool = False
    rotation: Rotation | None = None
    #: Whether it runs all cases instead of this release's share.
    everything: bool = False

    @cached_property
    def minutes(self) -> int:
        if not self.rotation:
            return self.full_minutes
        return math.ceil(self.full_minutes * len(self.rotation.cases(self.everything)) / len(self.rotation.listed))

    def commands(self, everything: bool) -> list[str]:
        cases = self.rotation.cases(everything) if self.rotation else []
        return [" ".join([command, *cases]) for command in self.run]

    @cached_property
    def files(self) -> set[str]:
        return harness.used_by(set(self.covers.among(list(present()))))

    def first_change(self, revision: str) -> str | None:
        """A covered file that differs from that commit in more than prose. Only the patterns still match a deleted one."""
        covered = (path for path in changes_since(revision) or [] if path in self.files or self.covers.among([path]))
        return next((path for path in covered if not prose.is_only_change(path, revision)), None)

    @property
    def needs_binaries(self) -> bool:
        return any("$binaries" in command for command in self.run)


@dataclass
class Table:
    parts: dict[str, Part]
    #: What the release binaries are built from.
    binary_inputs: Paths


def read(everything: bool = False) -> Table:
    try:
        document = tomllib.loads(TABLE.read_text())
    except (OSError, tomllib.TOMLDecodeError) as error:
        raise UsageError(f"{TABLE}: {error}") from error

    def expand(patterns: list[str]) -> list[str]:
        return [path for one in patterns for path in (expand(document["paths"][one[1:]]) if one.startswith("@") else [one])]

    parts: dict[str, Part] = {}
    taken: set[Path] = set()
    for name, keys in document["parts"].items():
        folder, matching = keys.pop("scenarios", None), keys.pop("matching", "")
        for key in "run", "covers":
            if not isinstance(keys.get(key), list) or not keys[key]:
                raise UsageError(f"{TABLE}: part {name}: {key} must be a list with at least one entry")
        try:
            rotation = Rotation(name, keys.pop("cases"), keys.pop("turns")) if "cases" in keys else None
            minutes, covers = keys.pop("minutes"), Paths(expand(keys.pop("covers")))
            part = parts[name] = Part(name, minutes, covers=covers, rotation=rotation, everything=everything, **keys)
        except (KeyError, TypeError) as error:
            raise UsageError(f"{TABLE}: part {name} has a missing or unknown name: {error}") from error
        turns = rotation.turns if rotation else 1
        if not isinstance(turns, int) or turns < 1:
            raise UsageError(f"{TABLE}: part {name}: turns must be a number from 1 on")
        if minutes not in range(1, MAX_MINUTES * turns + 1):
            raise UsageError(f"{TABLE}: part {name}: minutes must be 1 to {MAX_MINUTES * turns}; split a longer part")
        if folder:
            scenarios = sorted({one for one in (ROOT / folder).rglob("*.py") if re.search(matching, one.stem)} - taken)
            if not scenarios:
                raise UsageError(f"{TABLE}: part {name} selects no scenario of {folder}: correct matching, or remove the part")
            taken.update(scenarios)
            part.run = [" ".join([command, *(one.stem for one in scenarios)]) for command in part.run]
            part.covers.patterns += [str(one.relative_to(ROOT)) for one in scenarios]
    return Table(parts, Paths(expand(["@binaries"])))
