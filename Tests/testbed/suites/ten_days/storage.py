"""A region's two repositories, read without Holdfast."""

import configparser
import json
import shutil
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from testbed.hosts.namespace import NamespaceHost
from testbed.services.restic import PASSWORD, create_repository
from testbed.suites.ten_days.clock import Clock
from testbed.support.programs import run

#: All hosts see this directory.
SHARED = Path("/mnt")


@dataclass(frozen=True)
class Backup:
    name: str
    start: float
    end: float
    epoch: int
    #: The first and last WAL segment that it needs to be consistent.
    wal: tuple[str, str] = ("", "")


class Storage:
    def __init__(self, host: NamespaceHost, number: int, clock: Clock) -> None:
        """`host` has the region's database, and `number` is the repository's in pgBackRest."""
        self.host, self.number, self.clock = host, number, clock
        self.region: str = host.site.name
        self.path: Path = SHARED / self.region
        #: Each host reaches it through this link, which stands in for a network mount.
        self.mount: str = f"/srv/{self.region}"
        for tool in "pgbackrest", "restic":
            (self.path / tool).mkdir(parents=True)
        shutil.chown(self.path / "pgbackrest", "postgres", "postgres")
        create_repository(self.path / "restic")

    def set_reachable(self, is_reachable: bool, *hosts: NamespaceHost) -> None:
        for host in hosts:
            link: Path = host.stored(f"{self.mount}.new")
            # The tools would recreate a path that is merely missing.
            link.symlink_to(self.path if is_reachable else "/dev/null")
            link.replace(host.stored(self.mount))

    def base_backups(self) -> list[Backup]:
        """The complete ones, the oldest first."""
        info = configparser.RawConfigParser(strict=False)
        info.read(self.path / "pgbackrest/backup/main/backup.info")
        listed = {label.upper(): json.loads(text) for label, text in dict(info).get("backup:current", {}).items()}
        return [Backup(label, one["backup-timestamp-start"], one["backup-timestamp-stop"],
                       int(one["backup-annotation"]["holdfast-epoch"]), (one["backup-archive-start"], one["backup-archive-stop"]))
                for label, one in sorted(listed.items()) if "holdfast-author" in one["backup-annotation"]]

    def file_backups(self) -> list[Backup]:
        """The complete ones, the oldest first."""
        snapshots = json.loads(self.restic("snapshots", "--json", "--tag=holdfast-manifest"))
        manifests = [dict(tag.split("=", 1) for tag in one["tags"] if "=" in tag) for one in snapshots or []]
        return [Backup(one["backup"], datetime.fromisoformat(one["start"]).timestamp(),
                       datetime.fromisoformat(one["end"]).timestamp(), int(one["epoch"]))
                for one in sorted(manifests, key=lambda one: one["start"])]

    def restic(self, *arguments: str) -> str:
        return run("env", f"RESTIC_PASSWORD={PASSWORD}", "restic", "--no-lock", "--no-cache", "-r", self.path / "restic", *arguments)

    def wal(self) -> dict[str, float]:
        """When each segment arrived."""
        return {name[:24]: at for name, at in self.arrivals(f"pgbackrest/archive/main/*/*/{'?' * 24}-*.gz").items()}

    def arrivals(self, pattern: str) -> dict[str, float]:
        while True:
            # Retention may be deleting files.
            with suppress(FileNotFoundError):
                return {file.name: self.clock.at(file.stat().st_mtime) for file in self.path.glob(pattern)}

    def size(self, folder: str) -> int:
        return sum(file.stat().st_size for file in (self.path / folder).rglob("*") if file.is_file())
