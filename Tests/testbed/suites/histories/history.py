"""The oracle: what production held and when, recorded while the backups are made. Nothing in it comes from Holdfast."""

import random
from abc import ABC, abstractmethod
from dataclasses import dataclass
from datetime import datetime
from typing import Protocol
from zoneinfo import ZoneInfo

from testbed.suites.histories.recipe import Recipe
from testbed.suites.histories.server import Server


class Production(Protocol):
    def change(self) -> None:
        """Adds, changes and deletes data, so that no two states are equal."""

    def state(self) -> str:
        """A digest of the data, owners and permissions as the application reads them, or why it cannot."""

    def suffer(self, disaster: str) -> None: ...

    def write_error(self) -> str:
        """Writes as the application; empty if that succeeds."""


@dataclass
class Backup:
    name: str
    #: It has no later write.
    time: float
    #: That of production at the time, whatever the backup has; `None` if it is a backup of something else.
    state: str | None
    defect: str = ""

    def is_named(self, name: str) -> bool:
        """A folder with one backup stands for it."""
        return f"{self.name}/".startswith(f"{name}/")


@dataclass
class Target:
    #: As the operator types it.
    text: str = "latest"
    time: float | None = None
    backup: Backup | None = None
    #: Whether it asks for a defective backup. A drill makes no promise about that.
    is_defective: bool = False


class History(ABC):
    production: Production

    def __init__(self, server: Server, recipe: Recipe, seed: int) -> None:
        self.server, self.recipe = server, recipe
        self.random = random.Random(seed)
        self.backups: list[Backup] = []

    @abstractmethod
    def make(self) -> None:
        """Configures Holdfast, changes production, and backs it up."""

    @abstractmethod
    def choose_time(self) -> Target: ...

    @abstractmethod
    def expected_states(self, target: Target, backup: Backup, reaches: float, is_promised: bool) -> list[str | None]:
        """What production may hold after a restore with this announcement. Fails if the announcement itself is wrong."""

    @property
    def good_backups(self) -> list[Backup]:
        return [backup for backup in self.backups if not backup.defect]

    def choose_target(self) -> Target:
        if self.recipe.target == "name":
            backup: Backup = self.random.choice(self.backups)
            return Target(backup.name, backup=backup, is_defective=bool(backup.defect))
        return self.choose_time() if self.recipe.target == "time" else Target()

    def path_at(self, time: float, subject: str) -> str:
        layout: str = self.recipe.layout.format(subject).replace("%s", str(int(time)))
        return datetime.fromtimestamp(time, ZoneInfo(self.recipe.job_zone)).strftime(layout)

    def truncate(self, path: str) -> None:
        content: bytes = self.server.file(path).read_bytes()
        # The end of a tar archive is only padding.
        size: int = int(len(content.rstrip(b"\0")) * self.random.uniform(0.3, 0.9))
        self.server.do(f"truncate -s {size} {path}")

    def describe(self) -> list[str]:
        return [f"{written(one.time)}  {one.name} ({one.defect or 'good'}): {one.state}" for one in self.backups]


def written(time: float, zone: str = "UTC") -> str:
    return datetime.fromtimestamp(time, ZoneInfo(zone)).isoformat(timespec="milliseconds")
