"""Gitea under write load is restored from its backups: in place, and in an empty region. main.py starts this as it does claims.py."""

import re
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path

from testbed.hosts.systemd import Machine
from testbed.paths import DEPLOY
from testbed.suites.applications.claims import Trial, main
from testbed.suites.applications.cluster import ADDED, ApplicationCluster, wait_for
from testbed.suites.applications.products import Gitea
from testbed.support.answer import DONE, REFUSED, expect

AGENT = """  stop: {command: [systemctl, stop, gitea], timeout: 2m}
  start: {command: [systemctl, start, gitea], timeout: 2m}
backups:
  main:
    directory: /var/backups/main
    log: /var/backups/main.log
    restore: {scratch: /var/lib/postgresql, programs: /usr/lib/postgresql/15/bin, database: gitea, replaces: main}
  files:
    files: {path: /home/gitea, tar: {directory: /var/backups/files}}
    ignore: [queues]
"""
ARCHIVE = "cp -p %p /var/backups/main.log/%f.new && mv /var/backups/main.log/%f.new /var/backups/main.log/%f"
BASE_BACKUP = "d=/var/backups/main/main-$(date +%s); runuser -u postgres -- pg_basebackup -c fast -D $d.new && mv $d.new $d"
FILE_BACKUP = "f=/var/backups/files/$(date +%s).tgz; tar -czf $f.new -C /home/gitea --exclude queues . && mv $f.new $f"


class RestoreTrial(Trial):
    def __init__(self, work: Path) -> None:
        super().__init__(ApplicationCluster(work, "gitea", "tcp"))
        self.gitea = next(one for one in self.cluster.applications if isinstance(one, Gitea))
        #: The second before the table was dropped: as an operator types it, and on the clock of the load.
        self.target, self.target_at = "", 0.0
        self.execution = ""
        #: Where the backups are copied from, and to.
        self.copying: tuple[Machine, Machine] | None = None

    # The claims

    def the_scenario_of_the_guide_is_accepted(self) -> None:
        for host in self.cluster.serving:
            host.do("install -d -o postgres -g postgres /var/backups/main /var/backups/main.log /var/backups/files")
            self.cluster.pair(self.gitea).on(host).set(archive_mode="on", archive_timeout="20s", archive_command=ARCHIVE)
            host.do("systemctl restart postgresql@15-main")
            host.append("/etc/holdfast/agent.yaml", AGENT)
            host.do("systemctl reload holdfast-agent")
        self.home.do(BASE_BACKUP)
        self.copying = self.home, self.away
        threading.Thread(target=self.keep_copying, daemon=True).start()
        guide = re.findall(r"```yaml\n(checks:\n.*?)(scenarios:\n.*?)```", (DEPLOY / "guide/restore/workflow.md").read_text(), re.DOTALL)[0]
        plan = self.desk.read("/root/acme/gitea.yaml").replace("\nchecks:\n", f"\n{guide[0]}").replace("\nscenarios:\n", f"\n{guide[1]}")
        self.apply(plan)
        self.wait_until_restorable("main", "us-east-1", datetime.now(UTC))

    def a_copy_has_the_dropped_table_and_leaves_production_alone(self) -> None:
        moment, self.target_at = datetime.now(UTC), time.monotonic()
        self.target = moment.isoformat()
        self.sql(self.home, "SELECT pg_sleep(1); DROP TABLE issue")
        self.wait_until_restorable("main", "us-east-1", moment)
        said = self.desk.do(f"holdfast run gitea restore --input to={self.target} --restore-only --reason dropped")
        connection = re.findall(r"restored copy: (.*)", said)[0]
        self.expect_as_of_target(self.home.run("runuser", "-u", "postgres", "--", "psql", "-At", connection, "-c", self.gitea.query).split())
        expect(not self.has_table(self.home), "production still lacks the table")
        self.home.do(re.findall(r"holdfast-agent backup discard .*", said)[0].replace("NAME", "main"))

    def a_dropped_table_is_recovered_to_the_second_before(self) -> None:
        command = f"holdfast run gitea restore --input to={self.target} --reason dropped"
        wait_for("the loss exceeds the RPO", lambda: self.desk.type(f"{command} --dry-run").code == REFUSED)
        option = re.findall(r"--accept-loss \w+", self.desk.type(command).must_be(REFUSED).error)[0]
        began = self.begin()
        self.execution = re.findall(r"holdfast executions undo (\S+)", self.desk.do(f"{command} {option}"))[0]
        load, ended = self.loads[0], time.monotonic()
        wait_for("Gitea takes writes again", lambda: load.confirmed(self.home, ended))
        self.expect_as_of_target(self.sql(self.home, self.gitea.query), until=began)
        newest = load.confirmed(self.home, began)[-1].key
        wait_for("the standby follows", lambda: newest in self.sql(self.away, self.gitea.query))
        load.written_off |= {one.key for one in self.lost(load) if one.sent < ended}
        self.wait_until_ready()

    def one_command_undoes_the_restore(self) -> None:
        self.desk.do(f"holdfast executions undo {self.execution} --accept-loss 1h --reason trial")
        # At its start, Gitea creates the missing table again.
        first = self.loads[0].confirmed(self.home)[0].key
        wait_for("the standby has the empty table", lambda: self.has_table(self.away))
        expect(all(first not in self.sql(host, self.gitea.query) for host in self.cluster.serving), "both have the damaged data again")
        self.wait_until_ready()

    def an_empty_region_is_ready_after_its_rehearsal(self) -> None:
        self.apply((DEPLOY / "examples/gitea-cold.yaml").read_text() + ADDED.split("drills:")[0])
        self.destroy(self.away)
        expect(self.gitea.post(self.home.address, "/api/v1/repos/ada/notes/contents/hello.txt", content="aGVsbG8="), "Gitea commits a file")
        self.back_up(self.home, "us-west-2")
        wait_for("a rehearsal passes", lambda: self.desk.type("holdfast drill run gitea rehearsal").code == DONE)
        self.wait_until_ready()
        expect(not self.away.do("find /home /var/lib/postgresql/15/main -type f").strip(), "the rehearsal leaves the region empty")

    def a_destroyed_region_is_rebuilt_from_its_backups(self) -> None:
        began, self.copying = self.begin(), None
        for host in self.cluster.east.hosts:
            host.power_off()
        self.fail_over(self.loads, began)
        self.expect_files(self.away)

    def a_failback_from_fresh_backups_loses_nothing(self) -> None:
        for host in self.cluster.east.hosts:
            host.boot()
        self.destroy(self.home)
        self.home.do("rm -rf /var/backups/*/*")
        self.copying = self.away, self.home
        self.back_up(self.away, "us-east-1")
        self.wait_until_ready()
        self.away.do("systemctl stop gitea")
        self.wait_until_restorable("main", "us-east-1", datetime.now(UTC))
        began = self.begin()
        self.desk.do("holdfast failback gitea --reason trial")
        self.arrive(self.loads[0], self.home, began)
        expect(not (lost := self.lost(self.loads[0])), f"no write is lost: {[one.key for one in lost]}")
        self.expect_files(self.home)

    # Shared steps

    def sql(self, host: Machine, statement: str) -> list[str]:
        return self.cluster.sql(host, self.gitea, statement)

    def has_table(self, host: Machine) -> bool:
        return bool(self.sql(host, "SELECT to_regclass('issue')"))

    def apply(self, plan: str) -> None:
        self.desk.write("/root/acme/gitea.yaml", plan)
        self.desk.do("holdfast plan lint acme/gitea.yaml")
        wait_for("the plan is applied", lambda: self.desk.type("holdfast plan apply acme/gitea.yaml --reason trial").code == DONE)

    def keep_copying(self) -> None:
        """As a replicated bucket does: each backup and WAL segment arrives whole, with its timestamp."""
        while True:
            if hosts := self.copying:
                source, target = (host.stored("/var/backups") for host in hosts)
                for entry in sorted(source.glob("*/*")):
                    copy = target / entry.relative_to(source)
                    if entry.suffix != ".new" and not copy.exists():
                        subprocess.run(["sh", "-c", 'cp -aT "$0" "$1.new" && mv "$1.new" "$1"', entry, copy], check=False)
            time.sleep(2)

    def back_up(self, host: Machine, region: str) -> None:
        began = datetime.now(UTC)
        host.do(f"{BASE_BACKUP} && {{ {FILE_BACKUP}; }}")
        for name in "main", "files":
            self.wait_until_restorable(name, region, began)

    def wait_until_restorable(self, name: str, region: str, moment: datetime) -> None:
        def is_listed() -> bool:
            sets = self.desk.type("holdfast recovery-points --output json", is_noted=False).view
            points = [point for one in sets if (one["name"], one["region"]) == (name, region) for point in one["points"]]
            return any(datetime.fromisoformat(point.get("until") or point["time"]) >= moment for point in points)

        try:
            wait_for(f"{name} in {region} reaches {moment}", is_listed)
        finally:
            self.desk.type("holdfast recovery-points")

    @staticmethod
    def destroy(host: Machine) -> None:
        """Only the installed software, its configuration and the backups remain."""
        host.do("systemctl disable --now gitea; systemctl stop postgresql@15-main; rm -rf /home/gitea /var/lib/postgresql/15/main/*")

    def expect_as_of_target(self, keys: list[str], until: float = float("inf")) -> None:
        writes = self.loads[0].confirmed(self.home)
        earlier = {one.key for one in writes if one.answered < self.target_at - 0.001}
        later = {one.key for one in writes if one.sent > self.target_at and one.answered < until}
        expect(earlier and earlier <= set(keys), f"every write before the target is there, but not {earlier - set(keys)}")
        expect(not later & set(keys), f"no later write is there: {later & set(keys)}")
        print(f"   all {len(earlier)} writes before the target are there, and none of the {len(later)} after it", flush=True)

    def expect_files(self, host: Machine) -> None:
        response = self.gitea.request(host.address, "/api/v1/repos/ada/notes/raw/hello.txt")
        expect(response.text == "hello", f"the Git repository is there: {response}")


CLAIMS: list[Callable[[RestoreTrial], None]] = [
    RestoreTrial.the_commands_of_the_guide_guard_it, RestoreTrial.the_scenario_of_the_guide_is_accepted,
    RestoreTrial.a_copy_has_the_dropped_table_and_leaves_production_alone,
    RestoreTrial.a_dropped_table_is_recovered_to_the_second_before, RestoreTrial.one_command_undoes_the_restore,
    RestoreTrial.a_dropped_table_is_recovered_to_the_second_before, RestoreTrial.an_empty_region_is_ready_after_its_rehearsal,
    RestoreTrial.a_destroyed_region_is_rebuilt_from_its_backups, RestoreTrial.a_failback_from_fresh_backups_loses_nothing,
]

if __name__ == "__main__":
    sys.exit(main(RestoreTrial, CLAIMS))
