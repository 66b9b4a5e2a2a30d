"""The lifecycle of every run: set-up, a switchover and back, the loss of a region, and the failback.

Run as a program, in namespaces of its own: lifecycle.py BINARIES DIRECTORY VARIANT…

It prints one JSON object, and leaves its diary and the hosts' logs in the directory.
"""

import json
import math
import os
import re
import shutil
import sys
import time
from collections.abc import Callable
from pathlib import Path

from testbed.clients.writes import writes
from testbed.clusters.base import side_by_side
from testbed.clusters.namespace import NamespaceCluster
from testbed.hosts.host import Diary
from testbed.hosts.namespace import NamespaceHost
from testbed.services.postgres import Unavailable
from testbed.suites.variants import rules
from testbed.suites.variants.preflight import Preflight
from testbed.suites.variants.rules import Broken, Term, by_rule, hold
from testbed.suites.variants.variant import known
from testbed.support.answer import DONE, REFUSED, USAGE
from testbed.support.programs import Failure, run

#: Commands that change nothing, and those that can be made to.
READ_ONLY = re.compile(r"holdfast (status|ready|explain|objectives|agents$|controllers$|\w+ (show|list))|holdfast-\w+ --check")
MOVES = re.compile(r"holdfast (failover|failback|switchover) ")
#: What a server is set to, without what replication itself sets.
SETTINGS = """SELECT name || ' = ' || setting FROM pg_settings WHERE source = 'configuration file' AND name <> 'primary_conninfo'
    AND NOT (name LIKE 'max\\_%' AND context = 'postmaster' OR name LIKE 'recovery\\_target%');"""


class Lifecycle:
    def __init__(self, cluster: NamespaceCluster, names: list[str]) -> None:
        self.cluster, self.servers = cluster, cluster.servers
        self.variants = [known()[name] for name in names]
        self.preflight = Preflight(cluster, self.variants)
        #: Who was to serve, from when on.
        self.turns: list[tuple[NamespaceHost, float]] = [(self.servers.home, 0.0)]
        self.outage = (math.inf, math.inf)
        self.pages_read = 0

    def execute(self) -> None:
        self.set_up()
        try:
            self.preflight.begin()
            # The shop may have taken a write before its agent first closed the fence, which opens with the plan.
            self.turns = [(self.servers.home, time.monotonic())]
            self.cluster.customer.start()
            self.moment("after_apply")
            self.preflight.clear()
            before = self.appearance()
            self.move("switchover")
            self.move("failback")
            self.moment("after_failback")
            self.preflight.expect_ready(2)
            self.lose_region()
            self.moment("during_outage")
            self.bring_back()
            self.move("failback")
            self.end(before)
        finally:
            # This is worse than any other failure.
            rules.one_writer(self.terms)

    def moment(self, name: str) -> None:
        for variant in self.variants:
            variant.act(name, self.cluster)

    def set_up(self) -> None:
        self.moment("outline")
        self.cluster.install_hosts()
        self.moment("hosts")
        self.make_servers()
        with by_rule(3):
            self.cluster.draft_files()
        self.moment("files")
        with by_rule(3):
            self.cluster.start()

    def make_servers(self) -> None:
        self.cluster.create_servers()
        self.moment("servers")
        self.cluster.start_primary()
        self.moment("database")
        self.servers.start_standby()

    @property
    def active(self) -> NamespaceHost:
        return self.cluster.active

    @property
    def terms(self) -> list[Term]:
        ends = [began for _, began in self.turns[1:]] + [time.monotonic()]
        seen = {host: writes(host) for host in self.servers.hosts}
        return [Term(host.site.name, began, ended, seen[host], seen[self.servers.other(host)])
                for (host, began), ended in zip(self.turns, ends, strict=True)]

    # Moves

    def hand_over(self) -> float:
        """From now on the other region is to serve."""
        self.cluster.active = self.servers.other(self.active)
        self.turns.append((self.active, time.monotonic()))
        return self.turns[-1][1]

    def wait_for_customer(self, since: float) -> None:
        self.cluster.wait(f"the customer to write in {self.active.site.name}", lambda: self.cluster.customer.is_served(self.active, since))

    def move(self, kind: str) -> None:
        self.preflight.expect_ready(4)
        with by_rule(4):
            self.wait_for_customer(self.turns[-1][1])
            self.cluster.holdfast(f"{kind} shop --dry-run --reason 'dry run'").must_be(DONE)
            began = self.hand_over()
            moved = self.cluster.holdfast(f"{kind} shop --reason 'then move'").must_be(DONE)
            hold(4, "✗" not in moved.text, f"the dry run allowed the {kind}, and a step has failed: {moved.text}")
            self.wait_for_customer(began)
        self.expect_writes_in(self.active, "after a planned move")

    def expect_writes_in(self, host: NamespaceHost, when: str) -> None:
        confirmed = [write for one in self.servers.hosts for write in writes(one)]
        rules.nothing_destroyed(confirmed, self.kept(host), f"in {host.site.name} {when}")

    def kept(self, host: NamespaceHost) -> set[str]:
        return set(self.servers.sql(host, "SELECT id FROM orders", "shop").split())

    # The outage

    def lose_region(self) -> None:
        cluster, lost = self.cluster, self.cluster.east
        began = self.hand_over()
        self.outage = (began, math.inf)
        cluster.diary.note(f"{lost.name} is cut off")
        lost.cut(cluster.cut)
        if cluster.power_fails == "at once":
            side_by_side(NamespaceHost.power_off, lost.hosts)
        with by_rule(3):
            self.wait_for_customer(began)
        opened = min(one.answered for one in writes(self.active) if one.answered > began and one.outcome != "closed")
        bound = self.preflight.bound
        hold(3, opened - began <= bound, f"{lost.name} was replaced after {opened - began:.1f} s; lint had printed {bound} s")
        cluster.diary.note(f"{lost.name} was replaced after {opened - began:.1f} s")
        with by_rule(5):
            cluster.wait("a page", lambda: any(page.at > began for page in cluster.pager.pages))
        self.read_pages()
        if cluster.power_fails == "later":
            side_by_side(NamespaceHost.power_off, lost.hosts)

    def bring_back(self) -> None:
        cluster, old = self.cluster, self.servers.home
        cluster.east.join()
        if cluster.power_fails != "never":
            side_by_side(NamespaceHost.boot, cluster.east.hosts)
        self.preflight.fix_the_rest()
        with by_rule(5):
            output = self.type_on(old)
            # The rows that only the old primary had.
            for file in set(re.findall(r"/\S+\.sql\b", output)):
                # Like `psql -f`: a row with a duplicate key fails, and the rest continue.
                self.servers.sql(self.active, "\\unset ON_ERROR_STOP\n" + old.do(f"cat {file}"), "shop")
        self.expect_writes_in(self.active, "after the rejoin, nor in the file that it names")
        self.preflight.expect_ready(5)
        self.outage = (self.outage[0], time.monotonic())

    def type_on(self, old: NamespaceHost) -> str:
        """Runs the command that `holdfast ready` suggests for that host, and its follow-up. Returns the last output."""

        def advice() -> list[str]:
            lines = self.cluster.holdfast("ready", is_noted=False).text.splitlines()
            return [command for line in lines if old.known.replace(":", "-") in line.replace(":", "-")
                    for command in rules.commands(line) if not command.startswith("holdfast ")]

        while True:
            command = self.cluster.wait(f"`holdfast ready` to name a command for {old.known}", advice)[-1]
            self.cluster.holdfast("ready")
            answer = old.type(command)
            if answer.code == REFUSED:
                answer = old.type(answer.text.splitlines()[-1])
            answer.must_be(DONE)
            if "rejoin" in command:
                return answer.text

    def read_pages(self) -> None:
        """Runs the read-only commands in new pages. For the others, checks only that their arguments parse."""
        pages = self.cluster.pager.pages
        for page in pages[self.pages_read:]:
            commands = rules.commands(page.text)
            hold(5, commands, f"a page has no command: {page.text}")
            for command in commands:
                if READ_ONLY.match(command) or MOVES.match(command):
                    answer = self.cluster.desk.type(f"{command} --dry-run" if MOVES.match(command) else command)
                    hold(5, answer.code != USAGE, f"a page has `{command}`: {answer.error}")
                elif command.startswith("holdfast"):
                    answer = self.cluster.desk.type(f"unshare --net --mount sh -c 'mount -t tmpfs none /srv; cd /srv; \"$@\"' sh {command}")
                    # Errors raised after argument parsing begin with a lowercase letter.
                    hold(5, not answer.error.startswith("Error"), f"a page has `{command}`: {answer.error}")
        self.pages_read = len(pages)

    # The final state

    def appearance(self) -> set[str]:
        """The state that must be unchanged at the end."""
        found = set()
        for host in self.servers.hosts:
            places = host.do(f"cd {self.servers.data} && stat -L -c '%n is on disk %d, of %U' . pg_wal $(ls -d pg_tblspc/* 2>/dev/null)")
            found |= {f"{host.label}: {line}" for line in (places + self.servers.sql(host, SETTINGS)).splitlines()}
        return found

    def end(self, before: set[str]) -> None:
        cluster = self.cluster
        self.preflight.expect_ready(6)
        with by_rule(6):
            newest = next(one.name for one in reversed(writes(self.active)) if one.is_taken)
            cluster.wait("the standby to follow", lambda: newest in self.kept(self.servers.away))
            after = self.appearance()
        hold(6, after == before, f"gone since the beginning: {sorted(before - after)}; new: {sorted(after - before)}")
        self.preflight.expect_checks_agree()
        for host in cluster.agents:
            for unit in {"holdfast-agent", "holdfast-controller"} & set(host.read("/etc/systemd/enabled").split()):
                hold(6, host.type(f"systemctl is-active {unit}", is_noted=False).code == DONE, f"{unit} on {host.label} has ended")
        try:
            cluster.wait("all pages to be ended", lambda: not cluster.pager.unresolved)
        except Failure as failure:
            raise Broken(5, f"a page is not ended: {cluster.pager.unresolved[0].text}") from failure
        epoch = cluster.holdfast("status --output json", is_noted=False).view["applications"][0]["epoch"]
        hold(2, epoch == len(self.turns), f"the shop was moved {epoch - 1} times, not {len(self.turns) - 1}")
        rules.always_served(self.terms, cluster.maintenance)
        lost = [cluster.east.name, *(host.known for host in cluster.east.hosts)]
        words = self.preflight.words + [variant.paged for variant in self.variants if variant.paged]
        rules.pages_have_causes(cluster.pager.pages, words, self.outage, lost)
        of_moves = [variant.paged for variant in self.variants if variant.paged and variant.each_move]
        rules.pages_come_once(cluster.pager.pages, of_moves, [began for _, began in self.turns])
        self.read_pages()


def main(execute: Callable[[NamespaceCluster, list[str]], dict[str, str] | None]) -> None:
    if os.getppid() != 1 or run("ip", "-oneline", "link", "show", "up"):
        sys.exit("a run would change this machine unless it has namespaces of its own: run deploy/dev/suite variants")
    binaries, directory = map(Path, sys.argv[1:3])
    disks, diary = directory / "disks", Diary(directory / "diary")
    disks.mkdir()
    run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", disks)
    cluster = NamespaceCluster(binaries, disks, diary)
    outcome: dict[str, object] = {}
    try:
        outcome |= execute(cluster, sys.argv[3:]) or {}
    except Broken as broken:
        outcome = {"rule": broken.rule, "reason": str(broken)}
    except Unavailable as lack:
        outcome = {"lacks": str(lack)}
    except Failure as failure:
        outcome = {"reason": f"the test cluster could not be made: {failure}"}
    diary.note(*map(str, outcome.values()))
    if "reason" in outcome:
        for host in cluster.hosts:
            if host.disks["/var/log"].exists():
                shutil.copytree(host.disks["/var/log"], directory / host.label)
    print(json.dumps(outcome))


if __name__ == "__main__":
    main(lambda cluster, variants: Lifecycle(cluster, variants).execute())
