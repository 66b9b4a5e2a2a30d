"""Ten days, and the claims that must hold at their end. Run like variants/lifecycle.py: runner.py BINARIES DIRECTORY SEED

After the first backups, the test only moves the clock, injects faults, and runs the rejoin and the failback.
"""

import base64
import random
import re
import shlex
import shutil
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import datetime
from functools import partial
from typing import Any

from testbed.clusters.base import side_by_side
from testbed.clusters.namespace import NamespaceCluster
from testbed.hosts.namespace import NamespaceHost
from testbed.services.postgres import Unavailable
from testbed.suites.applications.load import Load
from testbed.suites.applications.products import Gitea
from testbed.suites.ten_days.clock import DAY, HOUR, MINUTE, written
from testbed.suites.ten_days.installation import FILES, Installation
from testbed.suites.ten_days.rpo import FILES_RPO, RPO, RPOMonitor
from testbed.suites.ten_days.storage import SHARED, Backup, Storage
from testbed.suites.variants.lifecycle import Lifecycle, main
from testbed.suites.variants.rules import Broken
from testbed.support.answer import DONE, expect
from testbed.support.claims import wait_for
from testbed.support.programs import Failure

WEEK: int = 7 * DAY
#: When each acknowledged write was sent and answered, by the hosts' clock.
Writes = dict[str, tuple[float, float]]


class TenDays:
    def __init__(self, cluster: NamespaceCluster, seed: int) -> None:
        self.cluster, self.servers, self.random = cluster, cluster.servers, random.Random(seed)
        self.installation = Installation(cluster)
        self.clock, self.gitea, self.storages = self.installation.clock, self.installation.gitea, self.installation.storages
        self.east, self.west = self.storages
        self.monitor = RPOMonitor(self.storages, cluster.pager)
        self.lifecycle = Lifecycle(cluster, [])
        self.day: int = 0
        self.epoch: int = 1
        #: When the west had taken its first writes, the east returned, and the failback began.
        self.failed_over: float = 0
        self.returned: float = 0
        self.failed_back: float = 0
        self.commits: Writes = {}
        #: The number of backups of the database and of the files in each region, at the end of each day.
        self.counts: dict[tuple[int, str], tuple[int, int]] = {}
        self.report: list[str] = []

    def steps(self) -> list[Callable[[], None]]:
        events: dict[int, list[Callable[[], None]]] = {
            4: [self.fail_over],
            5: [self.rejoin],
            7: [self.expect_drill, self.fail_back],
            self.random.choice([1, 2, 3, 6, 8]): [self.lose_repository],
        }
        days = [step for day in range(1, 11) for step in (self.begin_day, *events.get(day, []), self.end_day)]
        return [self.installation.start_application, self.installation.start_holdfast, self.take_first_backups, self.expect_drill,
                *days, self.expect_no_growth, self.expect_announcements, self.expect_restores]

    # The routine

    def take_first_backups(self) -> None:
        self.load = Load(self.gitea, self.servers.hosts)
        self.wait_until_ready()
        self.commit_file()
        for name in "main", "files":
            self.cluster.active.do(f"holdfast-agent backup take {name} --init")
        self.monitor.thread.start()
        # A new drill is due after a minute.
        self.advance(MINUTE)

    def begin_day(self) -> None:
        self.day += 1
        self.advance(DAY)
        self.wait_for_backups()
        self.commit_file()

    def end_day(self) -> None:
        for storage in self.storages:
            counts = self.counts[self.day, storage.region] = len(storage.base_backups()), len(storage.file_backups())
            sizes = (f"{folder} {storage.size(folder) >> 10} KiB" for folder in ("pgbackrest/backup", "pgbackrest/archive", "restic"))
            self.cluster.diary.note(f"day {self.day} ends in {storage.region} with {counts} backups: {', '.join(sizes)}")

    def advance(self, seconds: int) -> None:
        self.clock.advance(seconds)
        self.cluster.diary.note(f"day {self.day}: the clock moves to {written(self.clock.now)}")
        self.wait_for_writes()

    def wait_for_writes(self) -> None:
        since: float = time.monotonic()
        wait_for(f"writes on {self.cluster.active.label}", lambda: len(self.load.confirmed(self.cluster.active, since)) > 3)

    def wait_for_backups(self) -> None:
        """Until today's backups are in every surviving region, and retention has ended."""
        def has_current(backups: Callable[[], list[Backup]]) -> bool:
            return any(one.epoch == self.epoch and self.clock.now - one.start < HOUR for one in backups())

        for storage in self.storages:
            if storage.region != self.monitor.lost_region:
                wait_for(f"a backup of the database in {storage.region}", partial(has_current, storage.base_backups))
                wait_for(f"a backup of the files in {storage.region}", partial(has_current, storage.file_backups))
        wait_for("the backups to end", lambda: self.cluster.active.type("pgrep -f 'backup [t]ake'", is_noted=False).code == 1)

    def wait_for_wal(self, *storages: Storage) -> None:
        """Until they have everything that is committed now."""
        segment: str = self.servers.sql(self.cluster.active, "SELECT pg_walfile_name(pg_current_wal_lsn())")
        wait_for(f"{segment} to be archived", lambda: all(segment in one.wal() for one in storages))

    def wait_until_ready(self) -> None:
        wait_for("`holdfast ready` to pass", lambda: self.cluster.holdfast("ready", is_noted=False).code == DONE, pause=1)

    def wait_for_no_page(self) -> None:
        wait_for("all pages to be resolved", lambda: not self.cluster.pager.unresolved)

    def commit_file(self) -> None:
        name, sent = f"day-{self.day}", self.clock.now
        content: str = base64.b64encode(self.random.randbytes(1000)).decode()
        path: str = f"/api/v1/repos/ada/notes/contents/{name}"
        expect(self.gitea.post(self.cluster.active.address, path, content=content), f"Gitea commits {name}")
        self.commits[name] = sent, self.clock.now

    def issues(self) -> Writes:
        boot: float = time.time() - time.monotonic()
        return {one.key: (self.clock.at(boot + one.sent), self.clock.at(boot + one.answered))
                for one in self.load.writes.copy() if one.is_confirmed}

    def note(self, text: str) -> None:
        self.report.append(f"day {self.day}: {text}")
        self.cluster.diary.note(self.report[-1])

    # The events

    def lose_repository(self) -> None:
        """The standby's own check finds it either unreadable or stale."""
        storage: Storage = next(one for one in self.storages if one.host is not self.cluster.active)
        hosts = self.random.choice([[*self.servers.hosts], [self.cluster.active]])
        self.wait_for_wal(*self.storages)
        self.wait_for_no_page()
        storage.set_reachable(False, *hosts)
        self.advance(RPO + MINUTE)
        wait_for(f"a page about the backups in {storage.region}", lambda: self.monitor.is_announced(storage, "database-backups"))
        self.note(f"the repository in {storage.region} was unreachable from {len(hosts)} of 2 regions, and that was paged")
        self.wait_for_wal(*(one for one in self.storages if one is not storage))
        storage.set_reachable(True, *hosts)
        self.wait_for_wal(storage)
        wait_for("the page to be resolved", lambda: not self.monitor.is_announced(storage, "database-backups"))

    def fail_over(self) -> None:
        self.wait_until_ready()
        wait_for("today's commit to be replicated", lambda: f"day-{self.day}" in self.committed(self.west.host, FILES))
        # A complete segment that is lost before it is archived would leave a gap, which is a documented limit.
        self.wait_for_wal(*self.storages)
        time.sleep(self.random.random())
        side_by_side(NamespaceHost.power_off, self.cluster.east.hosts)
        killed: float = self.clock.now
        self.east.set_reachable(False, self.west.host)
        self.monitor.lost_region = self.east.region
        self.expect_move(self.west)
        self.failed_over = self.clock.now
        issues: Writes = self.issues()
        self.load.written_off = issues.keys() - self.production()
        expect(all(killed - issues[key][0] < RPO for key in self.load.written_off), "the failover meets the RPO")
        self.note(f"the failover lost {len(self.load.written_off)} of {len(issues)} writes")

    def rejoin(self) -> None:
        expect(self.monitor.is_announced(self.east, "database-backups"), "a page about the lost region is still open")
        self.returned = self.clock.now
        self.east.set_reachable(True, self.west.host)
        side_by_side(NamespaceHost.boot, self.cluster.east.hosts)
        self.lifecycle.type_on(self.east.host)
        self.monitor.lost_region = None
        self.wait_for_wal(*self.storages)
        # Skips the delay before the failed copies are retried.
        self.advance(10 * MINUTE)
        self.wait_for_backups()

    def fail_back(self) -> None:
        self.wait_until_ready()
        self.failed_back = self.clock.now
        self.cluster.holdfast("failback shop --reason 'the seventh day'").must_be(DONE)
        self.expect_move(self.east)

    def expect_move(self, target: Storage) -> None:
        self.cluster.active, self.epoch = target.host, self.epoch + 1
        self.wait_for_writes()
        self.wait_for_backups()

    def expect_drill(self) -> None:
        def ended_today() -> Any:
            last = self.cluster.holdfast("drill list --output json", is_noted=False).view[0].get("last") or {}
            return last.get("outcome") and self.clock.now - datetime.fromisoformat(last["beganAt"]).timestamp() < HOUR and last

        last = wait_for("the weekly drill", ended_today, pause=1)
        self.cluster.holdfast(f"report {last['execution']}")
        expect(last["verdict"]["status"] == "confirmed", f"the drill passes: {last}")
        self.note(f"the weekly drill passed in {self.west.region}")

    # The claims

    def expect_no_growth(self) -> None:
        # The week starts from the backup before it, and the other repository keeps one more.
        horizon: float = self.clock.now - WEEK - DAY - 2 * HOUR
        for storage in self.storages:
            before, after = self.counts[9, storage.region], self.counts[10, storage.region]
            expect(after[0] <= before[0] and after[1] <= before[1], f"{storage.region} has no more backups: {before}, then {after}")
            old: list[Backup] = [one for one in storage.base_backups() + storage.file_backups() if one.start < horizon]
            expect(len(old) == 1 and old[0].name.endswith("F"), f"only the first full backup is older in {storage.region}: {old}")
            wal: list[str] = [name for name, at in storage.wal().items() if at < horizon and not old[0].wal[0] <= name <= old[0].wal[1]]
            expect(not wal, f"old WAL is deleted in {storage.region}: {sorted(wal)}")
            folders: set[str] = set(storage.arrivals("pgbackrest/backup/main/2*"))
            expect(folders == {one.name for one in storage.base_backups()}, f"only listed backups take space: {sorted(folders)}")
            storage.restic("check", "--read-data")
            self.note(f"{storage.region} stays at {after[0]} backups of the database and {after[1]} of the files")

    def expect_restores(self) -> None:
        end: int = int(self.clock.now)
        # Nearly every second of the week is one that the clock has skipped, so most targets are drawn from the others.
        busy: list[int] = sorted({int(sent) for sent, _ in self.issues().values() if sent > end - WEEK})
        targets: list[int] = [end - WEEK, end - int(self.random.random() * WEEK)]
        for first, last in (0, end), (0, self.failed_back), (self.failed_over, self.returned):
            seconds: list[int] = [one for one in busy if first < one < last]
            targets.append(seconds[int(self.random.random() * len(seconds))])
        self.wait_for_writes()
        self.wait_for_wal(*self.storages)
        lost: set[str] = self.issues().keys() - self.production() - self.load.written_off
        expect(not lost, f"only the failover has lost writes: {lost}")
        with ThreadPoolExecutor() as pool:
            for target in targets:
                east, west = pool.map(partial(self.restore_database, target), self.storages)
                expect(east == west, f"both regions restore the same writes: {east ^ west}")
                list(pool.map(partial(self.restore_files, target), self.storages))
                self.note(f"both regions restored the {len(east)} writes up to {(end - target) / DAY:.2f} days ago")

    def restore_database(self, target: int, storage: Storage) -> set[str]:
        connection: str = self.restore(storage, "main", target)["connection"]
        psql: str = self.servers.on(storage.host).command("psql", "-XAtc", self.gitea.query, connection)
        found: set[str] = set(storage.host.type(psql, is_noted=False).must_be(DONE).text.split())
        issues: Writes = {key: times for key, times in self.issues().items() if key not in self.load.written_off}
        expect_exactly(found, issues, target, target, f"the database in {storage.region}")
        storage.host.do(f"holdfast-agent backup discard main --copy at-{target}")
        return found

    def restore_files(self, target: int, storage: Storage) -> None:
        outputs: dict[str, str] = self.restore(storage, "files", target)
        backup: Backup = [one for one in storage.file_backups() if one.end <= target][-1]
        expect(outputs["backup"] == backup.name and target - backup.start < FILES_RPO, f"{backup} is recent, and restored: {outputs}")
        found: set[str] = self.committed(storage.host, outputs["connection"])
        expect_exactly(found, self.commits, backup.start, backup.end, f"the Git repository in {storage.region}")
        storage.host.do(f"holdfast-agent backup discard files --copy at-{target}")

    @staticmethod
    def restore(storage: Storage, name: str, target: int) -> dict[str, str]:
        text: str = storage.host.do(f"holdfast-agent backup restore {name} --to {written(target)} --copy at-{target}")
        return dict(re.findall(r"^::output (\w+)=(.*)$", text, re.MULTILINE))

    @staticmethod
    def committed(host: NamespaceHost, directory: str) -> set[str]:
        repository: str = shlex.quote(f"{directory}/data/gitea-repositories/ada/notes.git")
        return set(host.type(f"git --git-dir {repository} archive main | tar -t", is_noted=False).text.split())

    def production(self) -> set[str]:
        return set(self.servers.sql(self.cluster.active, self.gitea.query, "gitea").split())

    def expect_announcements(self) -> None:
        expect(self.monitor.thread.is_alive(), "the RPO was monitored to the end")
        expect(not self.monitor.unannounced, f"an exceeded RPO is always paged: {self.monitor.unannounced}")
        self.wait_for_no_page()


def expect_exactly(found: set[str], writes: Writes, earliest: float, latest: float, what: str) -> None:
    """The copy is of an instant between those times. A write that was in progress then may be present or not."""
    missing: list[str] = [key for key, (_, answered) in writes.items() if answered < earliest and key not in found]
    extra: list[str] = [key for key, (sent, _) in writes.items() if sent > latest and key in found]
    expect(found and not missing and not extra,
           f"{what} is as of {written(earliest)}: it lacks {len(missing)} writes {missing[:3]}, and has {len(extra)} later {extra[:3]}")


def execute(cluster: NamespaceCluster, arguments: list[str]) -> dict[str, str]:
    if not Gitea.PROGRAM.exists():
        raise Unavailable("there is no Gitea: put micromamba into PATH, and run deploy/dev/install applications")
    test = TenDays(cluster, int(arguments[0]))
    outcome: dict[str, str] = {}
    try:
        for step in test.steps():
            step()
    except (Failure, Broken, OSError) as failure:
        outcome["reason"] = f"day {test.day}: {failure}"
        for command in "status", "ready", "recovery-points", "drill list":
            cluster.holdfast(command)
        # The archiver is still renaming files.
        with suppress(shutil.Error):
            shutil.copytree(SHARED, cluster.diary.path.with_name("repositories"), symlinks=True)
    return outcome | {"read": "\n".join(test.report)}


if __name__ == "__main__":
    main(execute)
