"""One run: what must hold for real applications under write load. main.py starts this in namespaces of its own.

    claims.py BINARIES DIRECTORY LOGS APPLICATION MODE    LOGS is made if the run fails
"""

import re
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from testbed.clients import dns
from testbed.clusters.systemd import DESK, EAST
from testbed.hosts.systemd import Machine
from testbed.suites.applications.cluster import ApplicationCluster, make_image, wait_for
from testbed.suites.applications.load import Load, Write, writers
from testbed.support.answer import DONE, expect
from testbed.support.claims import prove
from testbed.support.programs import Failure, Program, run

SECONDS = {"h": 3600, "m": 60, "s": 1, "ms": 0.001}


class Trial:
    def __init__(self, cluster: ApplicationCluster) -> None:
        self.cluster, self.desk, self.home, self.away = cluster, cluster.desk, cluster.home, cluster.away
        self.pager = cluster.pager
        self.loads: list[Load] = []
        #: The hosts to which each application was moved, in order, after its home.
        self.route: dict[Load, list[Machine]] = {}

    # The claims

    def the_commands_of_the_guide_guard_it(self) -> None:
        self.cluster.start_applications()
        self.cluster.guard()
        self.loads = [Load(application, self.cluster.serving) for application in self.cluster.applications]
        for load in self.loads:
            self.arrive(load, self.home, 0)
        self.wait_until_ready()
        self.desk.type("holdfast check").must_be(DONE)

    def a_drill_loses_nothing_and_pages_no_one(self) -> None:
        for load in self.loads:
            began, name = self.begin(), load.application.name
            self.desk.type(f"holdfast drill run {name} there-and-back --reason trial").must_be(DONE)
            self.arrive(load, self.away, began)
            self.arrive(load, self.home, time.monotonic())
            self.end_planned_move(load, began)
            drill = next(one for one in self.desk.type("holdfast drill list --output json").view if one["application"] == name)
            expect(drill["last"].get("outcome") == "succeeded", f"the drill has succeeded: {drill}")

    def a_partition_that_clients_cross_leaves_one_writer(self) -> None:
        began = self.begin()
        self.cluster.partition()
        self.fail_over(self.loads, began)
        for load in self.loads:
            expect(load.confirmed(self.home, began), "clients reach the old region: it confirms writes until its lease ends")
        self.cluster.heal()

    def a_failback_loses_nothing_and_pages_no_one(self) -> None:
        for load in self.loads:
            # The database of an added application has that application's name.
            self.rejoin(load.application.database.cluster if load is self.loads[0] else load.application.name)
        self.wait_until_ready()
        for load in self.loads:
            began = self.begin()
            self.desk.type(f"holdfast failback {load.application.name} --reason trial").must_be(DONE)
            self.arrive(load, self.home, began)
            self.end_planned_move(load, began)

    def a_power_cut_loses_no_more_than_announced(self) -> None:
        began, hosts = self.begin(), [self.cluster.host(address) for address in EAST]
        for host in hosts:
            host.power_off()
        self.fail_over(self.loads, began)
        for host in hosts:
            host.boot()

    def the_death_of_the_application_alone_moves_it(self) -> None:
        began, load = self.begin(), self.loads[0]
        self.home.run("systemctl", "stop", load.application.name)
        self.fail_over([load], began)
        self.expect_others_undisturbed(load, began)

    # Shared steps

    def begin(self) -> float:
        self.pager.messages.clear()
        return time.monotonic()

    def wait_until_ready(self) -> None:
        wait_for("holdfast ready says yes", lambda: self.desk.type("holdfast ready").code == DONE)

    def arrive(self, load: Load, host: Machine, since: float) -> None:
        name = load.application.name
        self.route.setdefault(load, []).append(host)
        wait_for(f"{name} confirms writes on {host.address}", lambda: load.confirmed(host, since))
        wait_for(f"DNS leads to {host.address}", lambda: dns.ask(DESK, f"{name}.example.com").addresses == [host.address])

    def end_planned_move(self, load: Load, began: float) -> None:
        self.wait_until_ready()
        expect(not self.pager.pages, f"no one is paged: {self.pager.pages}")
        expect(not (lost := self.lost(load)), f"no write is lost: {[one.key for one in lost]}")
        self.expect_others_undisturbed(load, began)

    def expect_others_undisturbed(self, moved: Load, since: float) -> None:
        for load in self.loads:
            refused = [one.key for one in load.sent_to(self.route[load][-1], since) if not one.is_confirmed]
            expect(load is moved or not refused, f"{load.application.name} takes every write meanwhile: {refused}")

    def fail_over(self, loads: list[Load], began: float) -> None:
        for load in loads:
            self.arrive(load, self.away, began)
        expect(self.pager.pages, "the on-call is paged")
        for load in loads:
            name, served = load.application.name, load.confirmed(self.away, began)[0].answered
            # Long enough for a second writer to show.
            wait_for(f"{name} goes on", lambda load=load, since=served: len(load.confirmed(self.away, since)) >= 10)  # type: ignore[misc]
            notes = [one.title for one in self.pager.messages if one.severity != "page"]
            announced = next((note for note in notes if note.startswith(f"{name} moves to")), "")
            self.expect_within(announced, lost := self.lost(load))
            load.written_off |= {one.key for one in lost}
            print(f"   served again after {served - began:.0f} s, and {len(lost)} writes lost: {announced}", flush=True)

    def expect_within(self, announced: str, lost: list[Write]) -> None:
        figures = re.search(r"loses at most (\w+) of writes(?: \(\D*(\d+) transaction)?", announced)
        if not figures:
            raise Failure(f"the loss is not announced: {announced or self.pager.messages}")
        seconds = sum(int(number) * SECONDS[unit] for number, unit in re.findall(r"(\d+)(ms|h|m|s)", figures[1]))
        span = lost[-1].sent - lost[0].answered if lost else 0
        expect(span <= seconds, f"{span:.1f} s of writes are lost, no more than announced: {announced}")
        expect(not figures[2] or len(lost) <= int(figures[2]), f"{len(lost)} writes are lost, no more than announced: {announced}")

    def lost(self, load: Load) -> list[Write]:
        """The confirmed writes that the active region lacks, and that no earlier failover has announced."""
        confirmed = [one for one in load.writes.copy() if one.is_confirmed and one.key not in load.written_off]
        stored = set(self.cluster.sql(self.route[load][-1], load.application, load.application.query))
        return [one for one in confirmed if one.key not in stored]

    def rejoin(self, database: str) -> None:
        """If the old primary has diverged transactions, the error ends with the command that saves them to a file."""
        def is_standby() -> bool:
            answer = self.home.type(f"holdfast-agent database rejoin {database}")
            advice = (answer.text + answer.error).strip().splitlines()[-1].strip()
            return answer.code == DONE or advice.startswith("holdfast-agent ") and self.home.type(advice).code == DONE

        wait_for(f"the old primary {database} is a standby", is_standby)

    def expect_one_writer(self) -> None:
        for load, route in self.route.items():
            seen = writers(load.writes.copy())
            expect(seen == route, f"{load.application.name} changes its writer only by moves: {[one.address for one in seen]}")


AnyTrial = TypeVar("AnyTrial", bound=Trial)
CLAIMS: list[Callable[[Trial], None]] = [
    Trial.the_commands_of_the_guide_guard_it, Trial.a_drill_loses_nothing_and_pages_no_one,
    Trial.a_partition_that_clients_cross_leaves_one_writer, Trial.a_failback_loses_nothing_and_pages_no_one,
    Trial.a_power_cut_loses_no_more_than_announced, Trial.a_failback_loses_nothing_and_pages_no_one,
    Trial.the_death_of_the_application_alone_moves_it,
]


def main(make: Callable[[Path], AnyTrial], claims: list[Callable[[AnyTrial], None]]) -> int:
    binaries, work, logs = map(Path, sys.argv[1:4])
    # What systemd-nspawn keeps in /run, and the disks of the hosts, are gone with this process.
    for place in "/run", work:
        run("mount", "-t", "tmpfs", "tmpfs", place)
    make_image(work, binaries)
    trial = make(work)
    try:
        prove(trial, claims, trial.expect_one_writer)
        return 0
    except Failure as failure:
        print(f"deploy/dev/suite applications: {failure}", file=sys.stderr)
        trial.cluster.keep_logs(logs)
        return 1
    finally:
        trial.cluster.close()
        Program.end_all()


if __name__ == "__main__":
    sys.exit(main(lambda work: Trial(ApplicationCluster(work, *sys.argv[4:6])), CLAIMS))
