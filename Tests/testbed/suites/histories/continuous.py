"""Histories of base backups with archived WAL. They take place in real time, within a few seconds."""

import json
import time
from abc import abstractmethod
from dataclasses import dataclass
from pathlib import Path

from testbed.suites.histories.database import CONNECTION, INITDB, Database
from testbed.suites.histories.history import Backup, History, Target, written
from testbed.suites.histories.recipe import COMPRESSORS
from testbed.suites.histories.server import HOME
from testbed.support.answer import expect
from testbed.support.claims import wait_for

OTHER_PORT: int = 5433


@dataclass
class Commit:
    #: Between this commit and the next, in whole milliseconds.
    time: float
    state: str


class ContinuousHistory(History):
    production: Database
    #: Those since the first backup.
    commits: list[Commit]
    #: In seconds: how much earlier than its last segment Holdfast may presume the archive to end.
    archiving_margin: float

    @abstractmethod
    def set_up(self) -> None:
        """Starts production with archiving, and configures Holdfast."""

    @abstractmethod
    def back_up(self, defect: str) -> str:
        """Returns the backup's name."""

    def make(self) -> None:
        self.production, self.commits = Database(self.server, self.recipe), []
        self.set_up()
        defect: str = self.recipe.defect
        for own in [""] * self.recipe.backups + [defect] * (defect in ("truncated", "interrupted", "another cluster")):
            name: str = self.back_up(own)
            self.backups.append(Backup(name, time.time(), None if own == "another cluster" else self.production.state(), own))
            self.commit()
            self.archive()
        if self.recipe.quirk == "promotion":
            self.production.control("stop")
            self.promote("main", 5432)
        if defect == "stray timeline":
            self.run_test_server()
        self.commit()
        self.commit()
        segment: str = self.archive()
        if defect.endswith("segment"):
            path: str = self.server.do(f"find wal backups -name '{segment}*'").strip()
            if defect == "missing segment":
                self.server.do(f"rm {path}")
            else:
                self.truncate(path)
        time.sleep(self.archiving_margin)
        self.commit()
        self.archive()

    def commit(self) -> None:
        self.production.change()
        state: str = self.production.state()
        self.commits.append(Commit(int(time.time() * 1000) / 1000, state))

    def archive(self, port: int = 5432) -> str:
        segment: str = self.production.sql("SELECT pg_walfile_name(pg_switch_wal())", port=port)
        query: str = f"SELECT last_archived_wal >= '{segment}' FROM pg_stat_archiver"
        wait_for(f"{segment} in the archive", lambda: self.production.sql(query, port=port) == "t")
        return segment

    def promote(self, name: str, port: int) -> None:
        """Starts a stopped cluster on a new timeline."""
        self.server.as_postgres(f"touch db/{name}/standby.signal")
        self.production.control(f"start -o '-p {port}'", name)
        self.production.control("promote", name)

    def run_test_server(self) -> None:
        """A copy of production is started with archiving still on."""
        self.server.as_postgres(f"pg_basebackup {CONNECTION} -c fast --no-manifest -D db/test")
        self.promote("test", OTHER_PORT)
        self.production.overwrite("test", port=OTHER_PORT)
        self.archive(OTHER_PORT)
        self.production.control("stop -m immediate", "test")

    def truncate_largest(self, folder: str) -> None:
        files: list[Path] = [one for one in self.server.file(folder).rglob("*")
                             if one.is_file() and "pg_wal" not in str(one) and "manifest" not in one.name]
        self.truncate(str(max(files, key=lambda one: (one.stat().st_size, one))))

    def choose_time(self) -> Target:
        moment: float = self.random.choice(self.commits[:-1]).time
        return Target(written(moment, self.recipe.host_zone), moment)

    def expected_states(self, target: Target, backup: Backup, reaches: float, is_promised: bool) -> list[str | None]:
        if target.backup:
            expect(reaches <= backup.time, "the backup has every write up to the announced time")
            return [backup.state]
        commits: list[Commit] = [Commit(0, str(self.backups[0].state)), *self.commits]
        reached: int = max(index for index, commit in enumerate(commits) if commit.time <= reaches)
        if target.time:
            expect(reaches == target.time or reaches < target.time and not is_promised, "the announced time is the target")
            if reaches == target.time:
                return [commits[reached].state]
        # The end of the WAL is announced with a margin, so the restore may have more.
        return [commit.state for commit in commits[-1 if is_promised else reached:] if commit.time <= (target.time or commit.time)]

    def describe(self) -> list[str]:
        return sorted(super().describe() + [f"{written(one.time)}  committed: {one.state}" for one in self.commits])


class BaseBackupHistory(ContinuousHistory):
    archiving_margin: float = 0.3

    def set_up(self) -> None:
        self.encrypt, decrypt = self.server.create_key(self.recipe.encryption)
        path: str = ".".join(filter(None, [f"{HOME}/wal/%f", self.recipe.compression, self.recipe.encryption]))
        command: str = f"{COMPRESSORS[self.recipe.compression]} <%p | {self.encrypt} >{path}.new && mv {path}.new {path}"
        self.production.create(archive_mode="on", archive_command=command)
        self.production.configure_holdfast({"directory": f"{HOME}/backups", "log": f"{HOME}/wal", **decrypt})

    def back_up(self, defect: str) -> str:
        wait_for("an unused name", lambda: not self.server.file(f"backups/{self.path_at(time.time(), 'shop')}").exists())
        options: str = f"{CONNECTION} -c fast --format={self.recipe.format} {self.recipe.options}"
        if defect == "another cluster":
            self.server.as_postgres(f"{INITDB} db/other")
            self.production.create("other", OTHER_PORT)
            self.production.overwrite("other", port=OTHER_PORT)
            options += f" -p {OTHER_PORT}"
        name: str = self.path_at(time.time(), "shop")
        self.server.as_postgres(f"pg_basebackup {options} -D backups/{name}")
        if self.recipe.encryption:
            for file in list(self.server.file(f"backups/{name}").glob("*.tar*")):
                self.server.do(f"{self.encrypt} <{file} >{file}.{self.recipe.encryption}; rm {file}")
            # The manifest marks the backup as complete, so a job stores it last.
            self.server.do(f"touch backups/{name}/backup_manifest")
        if defect in ("truncated", "interrupted"):
            self.truncate_largest(f"backups/{name}")
        if defect == "interrupted":
            self.server.do(f"rm backups/{name}/backup_manifest")
        return name


class PgBackRestHistory(ContinuousHistory):
    archiving_margin: float = 2
    program: str = f"pgbackrest --config={HOME}/pgbackrest.conf --stanza=main"

    def set_up(self) -> None:
        cipher: list[str] = [f"repo1-cipher-type={self.recipe.encryption}", "repo1-cipher-pass=example"]
        self.server.write("pgbackrest.conf", "\n".join([
            "[global]", f"repo1-path={HOME}/backups", f"lock-path={HOME}/db/lock", f"spool-path={HOME}/db/spool",
            "log-level-file=off", "log-level-console=error", "start-fast=y", f"compress-type={self.recipe.compression}",
            f"compress-level={int(self.recipe.compression != 'none')}", self.recipe.options,
            *(cipher if self.recipe.encryption else []), "[main]", f"pg1-path={HOME}/db/main", f"pg1-socket-path={HOME}/db", ""]))
        self.server.as_postgres(f"{self.program} --no-online stanza-create")
        self.production.create(archive_mode="on", archive_command=f"{self.program} --pg1-path=$PWD archive-push %p")
        self.production.configure_holdfast({"pgbackrest": {"stanza": "main", "config": f"{HOME}/pgbackrest.conf"}})

    def back_up(self, defect: str) -> str:
        self.server.as_postgres(f"env TZ={self.recipe.job_zone} {self.program} --type={self.recipe.format} backup")
        name: str = json.loads(self.server.as_postgres(f"{self.program} --output=json info"))[0]["backup"][-1]["label"]
        if defect:
            self.truncate_largest(f"backups/backup/main/{name}")
        return name
