"""Nightly backups as files in a directory: pg_dump, pg_dumpall and tar."""

import time
from abc import abstractmethod
from pathlib import PurePath
from typing import Any

from testbed.suites.histories.database import CONNECTION, Database
from testbed.suites.histories.nightly import NightlyHistory
from testbed.suites.histories.recipe import COMPRESSORS
from testbed.suites.histories.server import HOME
from testbed.suites.histories.uploads import Uploads


class ArchiveHistory(NightlyHistory):
    #: The name of the data in the names of its backups.
    subject: str
    suffix: str
    #: A filter.
    encrypt: str

    @abstractmethod
    def command(self, moment: int, defect: str) -> str:
        """Writes the backup to its standard output."""

    def name_at(self, moment: float, subject: str) -> str:
        return ".".join(filter(None, [self.path_at(moment, subject), self.suffix, self.recipe.compression, self.recipe.encryption]))

    def store(self, path: str, moment: int, defect: str) -> None:
        failed: dict[str, str] = {"no output": "true", "error message": "echo 'Error: No such container: shop'"}
        command: str = failed.get(defect) or self.command(moment, defect)
        self.server.do(f"({command}) | {COMPRESSORS[self.recipe.compression]} | {self.encrypt} >{path}")
        if defect == "truncated":
            self.truncate(path)

    def back_up(self, moment: int, defect: str) -> str:
        name: str = self.name_at(moment, self.subject + ("-staging" if defect == "staging" else ""))
        path: str = f"backups/{name}"
        self.server.file(path).parent.mkdir(parents=True, exist_ok=True)
        self.store(path, moment, defect)
        if self.recipe.quirk == "checksums":
            self.server.do(f"find {path} -type f -exec sha256sum {{}} + >{path}.sha256")
        if self.recipe.quirk == "logs":
            self.server.write(f"{path}.log", "backup started\nbackup finished\n")
        modified: float = time.time() - 300 if defect == "copied back" else moment + 0.5
        folders: str = " ".join(f"backups/{folder}" for folder in PurePath(name).parents)
        self.server.do(f"find {path}* -exec touch -d @{modified} {folders} {{}} +")
        return name

    def make(self) -> None:
        super().make()
        newest: str = self.good_backups[-1].name
        if self.recipe.quirk == "link to the newest":
            self.server.file(f"backups/{self.subject}-latest{''.join(PurePath(newest).suffixes)}").symlink_to(newest)
        if self.recipe.quirk == "backup in progress":
            self.server.write(f"backups/{self.name_at(time.time(), self.subject)}.partial", "")
        self.server.do(f"chown -hR {self.recipe.backup_owner}: backups; chmod -R go= backups; ls -lR --full-time backups")


class DumpHistory(ArchiveHistory):
    production: Database
    subject: str = "shop"

    def set_up(self) -> None:
        suffixes: dict[str, str] = {"custom": "dump", "tar": "tar", "directory": "", "custom in a tarball": "tar"}
        self.suffix = suffixes.get(self.recipe.format, "sql")
        self.encrypt, decrypt = self.server.create_key(self.recipe.encryption)
        self.production = Database(self.server, self.recipe)
        self.production.create()
        self.production.configure_holdfast({"directory": f"{HOME}/backups", **decrypt})
        if self.recipe.defect == "staging":
            self.production.sql("CREATE DATABASE staging TEMPLATE shop STRATEGY file_copy", "postgres")
            self.production.overwrite("staging", "staging")

    def command(self, moment: int, defect: str) -> str:
        mistakes: dict[str, str] = {"no data": "--schema-only", "no owners": "--no-owner --no-privileges",
                                    "incomplete": "--exclude-table=notes", "only roles": "--globals-only"}
        clock: str = f"TZ={self.recipe.job_zone} FAKETIME_FMT=%s faketime --exclude-monotonic -f {moment}"
        command: str = f"{clock} {self.recipe.tool} {CONNECTION} {self.recipe.options} {mistakes.get(defect, '')}"
        if self.recipe.tool == "pg_dump":
            command += f" --format={self.recipe.format.split()[0]} --dbname={'staging' if defect == 'staging' else 'shop'}"
        if self.recipe.format == "plain from a terminal":
            return f"script -qec '{command}' /dev/null"
        if self.recipe.format == "custom in a tarball":
            return f"{command} >database.dump; tar -c --mtime=@{moment} shop.yaml database.dump"
        return command

    def store(self, path: str, moment: int, defect: str) -> None:
        if self.recipe.format != "directory":
            super().store(path, moment, defect)
        elif defect in ("no output", "error message"):
            self.server.file(path).mkdir()
        else:
            self.server.do(f"{self.command(moment, defect)} --file={path}")
            if defect == "truncated":
                self.truncate(self.server.do(f"ls -S {path}/*.gz").split()[0])


class TarHistory(ArchiveHistory):
    subject: str = "uploads"
    suffix: str = "tar"

    def set_up(self) -> None:
        self.encrypt, decrypt = self.server.create_key(self.recipe.encryption)
        self.production = Uploads(self.server, self.recipe.data_owner)
        files: dict[str, Any] = {"path": f"{HOME}/uploads", "tar": {"directory": f"{HOME}/backups"}}
        self.server.configure({"backups": {"main": {"files": files, **decrypt}}})

    def command(self, moment: int, defect: str) -> str:
        mistakes: dict[str, str] = {"no data": "--no-recursion", "incomplete": "--exclude=invoices",
                                    "incremental": "--listed-incremental=snapshot"}
        command: str = f"tar -c --format={self.recipe.format} {mistakes.get(defect, '')} {self.recipe.options}"
        if defect == "incremental":
            # Most files have changed, so its size does not give it away.
            return f"{command} >expired.tar; touch uploads/*/*; {command}"
        if defect == "staging":
            return f"mkdir -p staging; cp -a uploads staging; cd staging; echo staging >uploads/pictures/0; {command}"
        return command
