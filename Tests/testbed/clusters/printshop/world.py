"""The whole world: the network, the name servers, the cluster, and those who watch it."""

import time
from collections.abc import Callable
from typing import Any

from testbed.services import nameserver
from testbed.hosts import network
from testbed.support.answer import DONE, Answer, expect
from testbed.clusters.printshop.cluster import PLAN, Cluster
from testbed.hosts.network import inside, use_own_name_server
from testbed.clusters.printshop.plans import changed, checks_of
from testbed.support.programs import DEADLINE, Failure, Program, run
from testbed.hosts.regions import (
    AGENTS,
    APPLICATION,
    EAST,
    GROUP,
    NAME,
    PRIMARY,
    REGIONS,
    SERVING,
    TOKEN_NAME,
    Region,
    other,
)
from testbed.clusters.printshop.watchers import Follower, JournalWatch, NameWatch, StatusWatch
from testbed.clusters.printshop.writers import OneWriterWatch

# In seconds.
LONG_LEASE = 15
# What a guardian says when the kernel has refused a change of its fence, or has not taken it in time.
TOO_SLOW = "The packet filter did not take a change of the fence"
# What lint says of a hook that cannot start.
HOOK_FAILS = "hook would fail now"


class World:
    """`network` joins the regions, and `homes` says where the name servers stand."""

    #: The shortest pause between two polls of a wait, in seconds.
    poll_interval = 0.02

    def __init__(self, binaries, directory, network=network, homes=nameserver.OUTSIDE, **cluster):
        self.directory = directory
        self.network, self.homes = network, homes
        self.cluster = Cluster(binaries, directory, **cluster)
        self.writers, self.names = OneWriterWatch(), NameWatch()
        self.status, self.journal = StatusWatch(self.cluster), JournalWatch(self.cluster)

    # The beginning and the end

    def build(self):
        self.network.build(self.directory)
        use_own_name_server(self.directory)
        nameserver.start(self.directory, self.cluster.units, self.homes)

    def start_cluster(self, hooks=None):
        self.cluster.make_files(hooks or {})
        self.start_programs()

    def start_programs(self):
        self.start_controllers()
        for region in REGIONS:
            self.cluster.start_region(region)
        self.wait_until_connected()

    def start_controllers(self):
        for seat in self.cluster.seats:
            self.cluster.start_controller(seat.id)
        # Agents that come first ask again only seconds later.
        self.wait_for("a controller to answer", lambda: next(self.cluster.answers("status"), None))

    def apply_plan(self, text=PLAN, adopts=True):
        self.order("plan", "apply", self.cluster.plan_file(text), reason="first").must_be(DONE)
        if adopts:
            # A name server may be silent for a moment.
            self.wait_for("the records to be adopted", self.adopt)

    def adopt(self) -> bool:
        return self.order("dns", "adopt", APPLICATION, GROUP, reason="first").code == DONE

    def watch(self, active):
        """Begins to watch, and waits until all is well with the application in that region."""
        for watch in (self.writers, self.names, self.status, self.journal):
            watch.start()
        self.wait_until_well(active)

    def begin(self, plan=PLAN, hooks=None):
        """Everything, until all is well in the home region."""
        self.build()
        self.start_cluster(hooks)
        self.apply_plan(plan)
        self.watch_until_ready()
        # Checks begin a little apart from each other.
        self.wait_for("every check to have a result", lambda: checks_of(plan) <= self.checks_with_a_result(EAST))

    def checks_with_a_result(self, region: Region) -> set[str]:
        """Those that all of its agents report."""
        agents = [one for one in self.ask("agents") if one["agent"] in region.agents]
        names = [{check["check"] for check in one["checks"]} for one in agents]
        return set.intersection(*names) if names else set()

    def watch_until_ready(self):
        """Until the other region is ready to take over, but for hooks that a story has spoilt."""
        self.watch(EAST)
        self.wait_for("the other region to be ready", lambda: all(HOOK_FAILS in one["reason"] for one in self.denials()))

    def conclude(self):
        """What holds at the end of every story: there was one writer at any time, and the journal is whole."""
        self.expect_safe()
        self.cluster.check_alive()
        self.tell_what_was_late()
        print(f"an operator was without an answer for {self.status.longest_silence:.1f} s at the most")
        for seat in self.cluster.seats:
            code = self.cluster.units.stop(seat.id)
            expect(code == 0, f"{seat.id} stops with 0, not {code}, when it is asked to")
        self.cluster.offline_journal("verify").must_be(DONE)

    def tell_what_was_late(self):
        """Worth a line even where no claim was about the fence."""
        for guardian in (region.agents[0] for region in SERVING):
            if late := len(self.cluster.units.said(guardian, TOO_SLOW)):
                print(f"the packet filter beside {guardian} did not take {late} changes")

    def expect_safe(self):
        """What holds at any time: one writer, and one journal."""
        watch = self.writers
        expect(watch.polls > 0 and not watch.violations, f"only one region writes: {watch.violations[:3]}")
        expect(not self.journal.conflicts, f"all controllers tell one journal: {self.journal.conflicts[:3]}")

    def end(self):
        self.journal.is_over.set()
        self.cluster.units.is_over.set()
        Program.end_all()
        self.network.leave()

    def with_long_leases(self, plan: str) -> str:
        """For scenarios that count fences: leases that are renewed in time on a busy machine too."""
        return changed(plan, "lease: {ttl: 6s,", f"lease: {{ttl: {LONG_LEASE}s,")

    # Claims

    def prove(self, claim: Callable[..., Any], *more: Any) -> Any:
        """Tries one of several claims that share this world, and returns what it found; a failure begins with the claim's name."""
        name, began = claim.__name__.replace("_", " "), time.monotonic()
        try:
            found = claim(self, *more)
        except Failure as failure:
            raise Failure(f"{name}: {failure}") from failure
        print(f"{time.monotonic() - began:5.1f} s  {name}", flush=True)
        return found

    # Orders and questions

    def order(self, *arguments, reason="a scenario"):
        """A command that needs a reason."""
        return self.operate(*arguments, "--reason", reason, "--output", "json")

    def operate(self, *arguments):
        """A command; a failure is returned."""
        return self.cluster.tool.operate(*arguments)

    def ask(self, *arguments):
        """What a question is answered, as JSON."""
        return self.cluster.tool.ask(*arguments)

    def dry_run(self, kind: str = "switchover") -> Answer:
        return self.order(kind, APPLICATION, "--dry-run")

    def denials(self) -> list[dict[str, str]]:
        """What would refuse a planned move now."""
        answer = self.dry_run()
        return [] if answer.code == DONE else answer.view.get("view", {}).get("denials") or [{"reason": answer.text}]

    def application(self):
        """The application as `holdfast status` shows it now."""
        return self.ask("status")["applications"][0]

    def execution(self, name):
        return self.ask("executions", "show", name)

    def step(self, execution, name):
        return next(step for step in self.execution(execution)["steps"] if step["id"] == name)

    def follow(self, execution):
        """Begins `holdfast executions follow`."""
        return Follower(self.cluster, execution)

    def is_well(self, active):
        return (self.writers.active == self.writers.open == [active.name] and set(self.verdicts().values()) == {"healthy"}
                and self.is_seen_up(active))

    def is_seen_up(self, region: Region) -> bool:
        """Whether both others see it up under the present plan: who never did could not say later that it is down."""
        evidence = self.ask("explain", region.name)["judgements"][0]["evidence"]
        return sum("votes up" in line for line in evidence) == len(REGIONS) - 1

    def verdicts(self) -> dict[str, str | None]:
        """How a controller judges each region now; None where it does not yet."""
        for _, answer in self.cluster.answers("status"):
            return {region["region"]: region.get("verdict") for one in answer["applications"] for region in one["regions"]}
        return {}

    def connected(self):
        """How many agents every controller hears."""
        counts = [sum(1 for one in agents if one["isConnected"]) for _, agents in self.cluster.answers("agents")]
        return min(counts) if len(counts) == len(self.cluster.seats) else 0

    def fence_is_open(self, region):
        """Whether the kernel's set holds the permission to reach the port of the orders."""
        return "elements" in inside(region, "nft", "list", "set", "inet", f"holdfast_{APPLICATION}", "lease")

    def dig(self):
        records = ((NAME, "A"), (TOKEN_NAME, "TXT"))
        lines = [run("dig", f"@{PRIMARY}", "+noall", "+answer", *record).strip() for record in records]
        return [" ".join(line.split()) for line in lines if line]

    def token(self):
        """The fencing token beside the record, as the zone's primary has it; of steered records, the marker with epoch 0."""
        return min(run("dig", f"@{PRIMARY}", "+short", TOKEN_NAME, "TXT").split(), default="").strip('"')

    # What comes of it

    def wait_for(self, what: str, question: Callable[[], Any]) -> Any:
        """What the question answers as soon as it answers anything; what must happen has all the time that a busy machine takes."""
        return self.wait(what, DEADLINE, question)

    def wait(self, what, seconds, question):
        """The same, with a deadline of its own."""
        end = time.monotonic() + seconds
        while True:
            asked = time.monotonic()
            if answer := question():
                return answer
            self.cluster.check_alive()
            if asked > end:
                break
            # A question that is work for the machine is asked half of the time at the most.
            time.sleep(max(self.poll_interval, time.monotonic() - asked))
        programs = [self.cluster.program(seat.id) for seat in self.cluster.seats]
        words = [f"; the last words of {one.name}:\n{one.last_words()}" for one in programs if one]
        raise Failure(f"waited {seconds} s in vain for {what}{self.journal.tail()}{''.join(words)}")

    def record(self, kind, seconds=DEADLINE, since=0.0, matches=lambda fields: True):
        """Waits for a record of the journal; returns its fields."""
        return self.wait(f"{kind} in the journal", seconds, lambda: self.journal.first(kind, since, matches))[1]

    def recorded(self, kind: str, since: float) -> tuple[float, Any]:
        """When a record came, and its fields. The journal is read a moment after its effects are seen, so it is waited for."""
        return self.wait_for(f"{kind} in the journal", lambda: self.journal.first(kind, since))

    def wait_until_connected(self) -> None:
        self.wait_for("every controller to hear all agents", lambda: self.connected() == len(AGENTS))

    def wait_until_well(self, active: Region) -> None:
        self.wait_for(f"all regions to be healthy, and orders to be taken in {active.name}", lambda: self.is_well(active))

    def wait_until_movable(self) -> None:
        """Until the other region is ready to take over."""
        try:
            self.wait_for("a planned move to be possible", lambda: not self.denials())
        except Failure as failure:
            raise Failure(f"{self.denials()}: {failure}") from failure

    def wait_until_fenced(self, region):
        self.wait_for("the fence to close by itself", lambda: not self.fence_is_open(region))

    def wait_for_orders(self, region: Region) -> None:
        self.wait_for(f"orders to be taken in {region.name} only", lambda: self.writers.open == [region.name])

    def expect_move(self, target, since):
        """The application moves to that region once, all of its runbook is done, and orders are taken there; returns when DNS led there."""
        at = self.wait_for(f"the name to lead to {target.name}", lambda: self.names.changed_to(target, since))
        self.wait_for_orders(target)
        ended = self.record("execution.ended", since=since)
        expect(ended["outcome"] == "succeeded", f"the runbook is done: {ended}")
        events = [event for event in self.journal.events if event[0] >= since]
        moves = [event for event in events if event[1] == "failover.epochCommitted"]
        expect(len(moves) == 1, f"the epoch has moved once: {moves}")
        expect(len([event for event in events if event[1] == "execution.started"]) == 1, "one execution did it")
        return at

    def expect_unmoved(self, active: Region, since: float) -> None:
        """Since then no region was asked to fence, and the name has led nowhere else."""
        proposal = self.journal.first("failover.proposalOpened", since)
        expect(not proposal, f"no region is asked to fence: {proposal}")
        expect(not self.names.changed_to(other(active), since), f"the name leads to {active.name}")

    def expect_serving(self, region: Region, since: float) -> None:
        """Orders are taken there, and were all the time: its guardian has never fenced, nor said that the region is not active."""
        self.expect_open(region, since)
        refused = self.writers.refused(region) - since
        expect(refused < 0, f"{region.name} is active all the time, but {region.agents[0]} denied it after {refused:.1f} s")

    def expect_open(self, region: Region, since: float) -> None:
        """The fence never closed, as its guardian's log tells; orders are taken there."""
        guardian = region.agents[0]
        before: list[str] = []
        for at, words in self.cluster.units.notes(guardian):
            expect(words != "fenced" or at <= since, f"the fence of {region.name} stays open, but {guardian} closed it after "
                   f"{at - since:.1f} s; before that it said: {before[-5:]}")
            before = [] if words == "fence lifted" else [*before, words]
        self.wait_for_orders(region)

    def expect_fenced(self, region: Region, since: float) -> None:
        """The fence has not been lifted since then, and no order was taken there."""
        lifted = [round(at - since, 1) for at in self.cluster.units.said(region.agents[0], "fence lifted") if at > since]
        expect(not lifted and not self.fence_is_open(region), f"{region.name} stays fenced, but was not after {lifted} s")
        taken = self.writers.last_taken(region) - since
        expect(taken < 0, f"{region.name} takes no orders, but did after {taken:.1f} s")

    def expect_calm(self, region: Region, since: float) -> None:
        """All is calm since then: no fence closed, nothing moved, no failure was seen, and no page was sent."""
        self.expect_open(region, since)
        self.expect_unmoved(region, since)
        told = [(kind, fields) for at, kind, fields in self.journal.events if at >= since and (
            kind == "incident.opened" or kind == "failover.verdictTaken" and fields["verdict"] != "healthy")]
        expect(not told, f"no failure is seen, and no page is sent: {told[:3]}")

    def go_on(self, seconds: float) -> None:
        """For what is as long as the story says: a cut, or the absence of a program."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.cluster.check_alive()
            time.sleep(0.1)
