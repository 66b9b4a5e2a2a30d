"""Applications from their set-up to their removal, with the commands counted. The arguments are those of claims.py."""

import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path

from testbed.clients import dns
from testbed.clusters.systemd import DESK, EAST, INIT_OPTIONS, WEST
from testbed.hosts.systemd import Machine
from testbed.suites.applications.claims import Trial, main
from testbed.suites.applications.cluster import DETECTION, SERVICES, ApplicationCluster, wait_for
from testbed.suites.applications.load import Load
from testbed.suites.applications.products import Application, Gitea
from testbed.support.answer import DONE, NO_LEADER, REFUSED, expect

FILES = "--job gitea.service --files /home/gitea --files-exclude /data/queues"


class LifecycleTrial(Trial):
    def __init__(self, work: Path, name: str) -> None:
        super().__init__(ApplicationCluster(work, name, "tcp"))
        self.gitea = next(one for one in self.cluster.applications if isinstance(one, Gitea))
        # The standby gets the configuration, but none of the data.
        self.gitea.files = ("/etc/gitea",)
        self.commits: list[str] = []

    # With three regions

    def eight_commands_and_ten_lines_guard_gitea_with_its_files(self) -> None:
        self.start()
        commands, lines = self.init(INIT_OPTIONS), len(DETECTION.strip().splitlines())
        self.load(self.gitea)
        self.wait_until_ready()
        self.desk.type("holdfast check").must_be(DONE, "is guarded")
        print(f"   command lines: {commands}; lines written by hand: {lines}", flush=True)
        expect(commands <= 8 and lines <= 10, "the set-up stays short")

    def three_commands_guard_a_second_application(self) -> None:
        django = self.cluster.applications[1]
        self.home.append("/etc/holdfast/agent.yaml", "# edited on the host\n")
        load = self.load(django)
        with self.uninterrupted(self.loads[:1]):
            mistake = f"{self.cluster.adding(django)} --take-over /opt/missing"
            expect("there is no program /opt/missing" in self.desk.type(mistake).error, "a missing hook stops the command")
            expect("holdfast_django" not in self.home.do("nft list tables"), "no port is closed by then")
            self.wait_for_writes([load])
            began = time.monotonic()
            self.cluster.add(django, "--job django.service")
            self.wait_until_ready()
        times = [began, *(one.answered for one in load.confirmed(self.home, began))]
        print(f"   its own writes paused for {max(later - one for one, later in pairwise(times)):.1f} s", flush=True)
        expect("# edited on the host" in self.home.read("/etc/holdfast/agent.yaml"), "edits on the host are kept")

    def a_replaced_host_comes_back_with_both(self) -> None:
        self.away.power_off()
        self.away.lose_disk()
        self.away.boot()
        for application in self.cluster.applications:
            application.install(self.away)
        self.away.write("/etc/gitea/app.ini", self.home.read("/etc/gitea/app.ini"))
        self.cluster.start_database(self.gitea, self.away)
        self.run_bundle(self.away)
        self.wait_until_ready()
        for application in self.cluster.applications:
            self.away.do(f"systemctl enable --now {application.name}")
            expect(self.away.state(application.name) == "inactive", f"{application.name} does not run in the standby")

    def both_move_and_lose_no_row_and_no_file(self) -> None:
        for load in self.loads:
            self.commit(self.route[self.loads[0]][-1])
            began = self.begin()
            self.desk.do(f"holdfast switchover {load.application.name} --reason trial")
            self.arrive(load, self.away, began)
            self.end_planned_move(load, began)
            self.expect_commits(self.away)

    def removing_either_refuses_no_write(self) -> None:
        for application in self.cluster.applications:
            name = application.name
            self.wait_until_ready()
            with self.uninterrupted(self.loads):
                self.desk.do(f"holdfast remove-application {name} --reason trial")
                for host in self.cluster.serving:
                    self.run_bundle(host)
            expect(self.home.type(f"systemctl is-enabled {name}").code != DONE, "it does not start at boot in the standby")
            left = self.desk.do("holdfast status --output json | grep '\"application\"'; cat acme/hosts/* acme/agents/*.yaml")
            for host in *self.cluster.east.hosts, *self.cluster.west.hosts:
                left += host.do("nft list tables; cat /etc/holdfast/agent.yaml; ls /etc/holdfast")
            expect(name not in left, f"nothing of {name} is left: {[line for line in left.splitlines() if name in line]}")

    # With two sites

    def watching_changes_nothing(self) -> None:
        def state() -> list[str]:
            command = "nft list ruleset; cat /etc/postgresql/15/main/*.conf /var/lib/postgresql/15/main/*.conf; ls /home/gitea"
            roles = self.cluster.sql(self.home, self.gitea, "SELECT rolname FROM pg_roles")
            return [*(host.do(command) for host in self.cluster.serving), *roles, self.desk.do("dig +short example.com SOA")]

        self.start()
        before = state()
        with self.uninterrupted([self.load(self.gitea)]):
            self.init(f"--active us-east-1={EAST[0]} --standby us-west-2={WEST[0]} {SERVICES} --fencing confirmed --watch-only")
            self.desk.type("holdfast check").must_be(DONE, "is watched")
        expect(state() == before, "ports, PostgreSQL, files and DNS are as they were")

    def two_commands_go_from_watching_to_guarding(self) -> None:
        self.desk.do("holdfast remove-application gitea --reason trial")
        self.desk.do(f"{self.cluster.adding(self.gitea)} {FILES}")
        self.wait_until_ready()

    def the_loss_of_the_standby_and_its_controller_refuses_no_write(self) -> None:
        with self.uninterrupted(self.loads):
            self.away.power_off()
            # Several times as long as a lease.
            self.wait_for_writes(self.loads, 60)
            self.away.boot()
            self.wait_until_ready()

    def an_operator_fails_over_when_the_active_site_is_lost(self) -> None:
        began = self.begin()
        self.home.power_off()
        wait_for("a page", lambda: self.pager.pages)
        expect(dns.ask(DESK, "gitea.example.com").addresses == [self.home.address], "nothing moves by itself")
        command = "holdfast failover gitea --source-stopped us-east-1 --reason trial"
        wait_for("the failover is allowed", lambda: self.desk.type(f"{command} --dry-run").code != REFUSED)
        self.desk.do(command)
        self.arrive(self.loads[0], self.away, began)
        self.expect_commits(self.away)

    # Shared steps

    def start(self) -> None:
        self.cluster.start_applications()
        self.commit(self.home)

    def init(self, options: str) -> int:
        """Types `holdfast init` and the lines that it prints. The count includes those for the packages, which the image has."""
        command = f"holdfast init acme --application gitea {options} {self.cluster.describe(self.gitea)} {FILES} --output json"
        steps = [step["command"] for step in self.desk.type(command).must_be(DONE).view["steps"]]
        self.cluster.replace_detection("/root/acme/gitea.yaml")
        for step in steps:
            if step.startswith("holdfast controllers"):
                wait_for("a leader", lambda: self.desk.type("holdfast controllers").code != NO_LEADER)
            if "apt-get install" not in step:
                self.desk.do(step)
        return 1 + len(steps)

    def load(self, application: Application) -> Load:
        self.loads.append(Load(application, self.cluster.serving))
        self.arrive(self.loads[-1], self.home, 0)
        return self.loads[-1]

    def run_bundle(self, host: Machine) -> None:
        self.desk.do(f"ssh root@{host.address} sh < acme/hosts/{host.address}")

    def commit(self, host: Machine) -> None:
        """Its contents are only on disk, not in the database."""
        name = f"file-{len(self.commits)}"
        expect(self.gitea.post(host.address, f"/api/v1/repos/ada/notes/contents/{name}", content="aGVsbG8="), "Gitea commits a file")
        self.commits.append(name)

    def expect_commits(self, host: Machine) -> None:
        for name in self.commits:
            expect(self.gitea.request(host.address, f"/api/v1/repos/ada/notes/raw/{name}").text == "hello", f"Gitea serves {name}")

    def wait_for_writes(self, loads: list[Load], count: int = 5) -> None:
        since = time.monotonic()
        wait_for("writes go on", lambda: all(len(load.confirmed(self.route[load][-1], since)) >= count for load in loads))

    @contextmanager
    def uninterrupted(self, loads: list[Load]) -> Iterator[None]:
        began = time.monotonic()
        yield
        self.wait_for_writes(loads)
        for load in loads:
            refused = [one.key for one in load.sent_to(self.route[load][-1], began) if not one.is_confirmed]
            expect(not refused, f"{load.application.name} takes every write: {refused}")


CLAIMS: dict[str, list[Callable[[LifecycleTrial], None]]] = {
    "lifecycle": [
        LifecycleTrial.eight_commands_and_ten_lines_guard_gitea_with_its_files, LifecycleTrial.three_commands_guard_a_second_application,
        LifecycleTrial.a_replaced_host_comes_back_with_both, LifecycleTrial.both_move_and_lose_no_row_and_no_file,
        LifecycleTrial.removing_either_refuses_no_write,
    ],
    "two-sites": [
        LifecycleTrial.watching_changes_nothing, LifecycleTrial.two_commands_go_from_watching_to_guarding,
        LifecycleTrial.the_loss_of_the_standby_and_its_controller_refuses_no_write,
        LifecycleTrial.an_operator_fails_over_when_the_active_site_is_lost,
    ],
}

if __name__ == "__main__":
    sys.exit(main(lambda work: LifecycleTrial(work, sys.argv[4]), CLAIMS[sys.argv[5]]))
