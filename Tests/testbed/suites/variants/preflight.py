"""Holdfast's preflight warnings, and the operator's responses (rules 3 and 4)."""

import re

from testbed.clusters.base import side_by_side
from testbed.clusters.namespace import PLAN_FILE, NamespaceCluster
from testbed.hosts.namespace import NamespaceHost
from testbed.suites.variants import rules
from testbed.suites.variants.rules import Broken, by_rule, hold
from testbed.suites.variants.variant import Variant
from testbed.support.answer import DONE, NO_LEADER, REFUSED, Answer
from testbed.support.programs import Failure

BOUND = re.compile(r"the application moves within (?:(\d+)m)?(?:(\d+)s)?")


class Preflight:
    def __init__(self, cluster: NamespaceCluster, variants: list[Variant]) -> None:
        self.cluster = cluster
        self.words = [variant.notified for variant in variants if variant.notified]
        self.unfixed = [variant for variant in variants if variant.notified]
        #: In seconds.
        self.bound = 0

    def begin(self) -> None:
        """Applies the plan and adopts its records. A refusal must be about a variant, which operators then fix."""
        cluster = self.cluster
        with by_rule(3):
            cluster.wait("all agents", self.all_are_there)
            while (answer := cluster.apply_plan()).code != DONE:
                self.fix_what_is_in(answer)
            while (answer := cluster.holdfast("dns adopt shop public --reason 'first plan'")).code != DONE:
                self.fix_what_is_in(answer)

    def all_are_there(self) -> bool:
        """An agent that does not start is examined with `--check`."""
        agents = self.cluster.holdfast("agents --output json", is_noted=False).must_be(DONE).view
        if sum(one["isConnected"] for one in agents) == len(self.cluster.agents):
            return True
        for host in self.cluster.agents:
            if host.type("systemctl is-active holdfast-agent", is_noted=False).code != DONE:
                self.fix_what_is_in(self.cluster.hear(host.type("holdfast-agent --check")))
                host.do("systemctl start holdfast-agent")
        return False

    def fix_what_is_in(self, refusal: Answer) -> None:
        named = self.named_in(refusal.text + refusal.error)
        hold(3, named, f"`{refusal.command}` refuses, and not for what a variant has done: {refusal.text}{refusal.error}")
        self.fix(named, refusal.text)

    def named_in(self, text: str) -> list[Variant]:
        return [variant for variant in self.unfixed if variant.notified and variant.notified in text]

    def fix(self, variants: list[Variant], advice: str = "") -> None:
        for variant in variants:
            self.unfixed.remove(variant)
            if "fix" in variant.moments:
                variant.act("fix", self.cluster)
            elif advice:
                commands = rules.commands(advice)
                hold(5, commands, f"no command is named for {variant.name}: {advice}")
                with by_rule(5):
                    self.cluster.desk.do(commands[0])

    def fix_the_rest(self) -> None:
        self.fix(self.unfixed.copy())

    # Waiting until all warnings have arrived, and a failover would succeed

    def clear(self) -> None:
        try:
            self.check_hosts()
            self.cluster.wait("all notifications, and the shop to be ready", self.probe)
        except Failure as failure:
            ready = self.cluster.holdfast("ready")
            hold(3, not self.unnotified, f"no one is notified beforehand of {self.unnotified}; `holdfast ready` says: {ready.text}")
            raise Broken(2, f"{failure}: {ready.text}{ready.error}") from failure
        self.cluster.holdfast("ready")
        self.expect_checks_agree()
        minutes, seconds = next(iter(BOUND.findall(self.cluster.holdfast(f"plan lint {PLAN_FILE}").text)), ("", ""))
        self.bound = 60 * int(minutes or 0) + int(seconds or 0)

    @property
    def unnotified(self) -> list[str]:
        said = "\n".join([*self.cluster.said, *(one.text for one in self.cluster.pager.messages)])
        return [word for word in self.words if word not in said]

    def probe(self) -> bool:
        # Read before running `ready`: its success says nothing about later notifications.
        are_all_notified = not self.unnotified
        ready = self.cluster.holdfast("ready --output json", is_noted=False)
        if ready.code == NO_LEADER:
            return False
        view = ready.view[0]
        # An extended lease expires by itself, and delays only a move from a silent region.
        obstacles = [f"{one['reason']}\n{one.get('remedy', '')}" for one in view["obstacles"] if one.get("code") != "long-lease"]
        # A refused move says only that the target is not healthy. A note begins with the root cause, and its evidence follows.
        faults = [note for note in view["notes"] if re.match(rf"[^:;]*\b{view.get('target')}\b[^;]*; ", note)]
        for text in obstacles + faults:
            if named := self.named_in(text):
                self.cluster.holdfast("ready")
                self.expect_refusal([] if text in faults else named)
                self.fix(named, text)
                return False
        return bool(view["isReady"]) and not obstacles and are_all_notified

    def expect_refusal(self, variants: list[Variant]) -> None:
        """Used when they have made `holdfast ready` fail."""
        with by_rule(4):
            for option in "--dry-run", "":
                answer = self.cluster.holdfast(f"switchover shop {option} --reason 'all the same'")
                answer.must_be(REFUSED, *(variant.notified for variant in variants))

    def expect_ready(self, rule: int) -> None:
        try:
            self.cluster.wait("the shop to be ready", lambda: self.cluster.holdfast("ready", is_noted=False).code == DONE)
        except Failure as failure:
            ready = self.cluster.holdfast("ready")
            raise Broken(rule, f"{failure}: {ready.text}{ready.error}") from failure

    # On the hosts

    def check_hosts(self) -> list[Answer]:
        def check(host: NamespaceHost) -> Answer:
            return self.cluster.hear(host.type("holdfast-agent --check"))

        cluster = self.cluster
        return [*side_by_side(check, cluster.agents), cluster.hear(cluster.controller.type("holdfast-controller --check"))]

    def expect_checks_agree(self) -> None:
        """Used when `holdfast ready` has passed."""
        errors = [line for one in self.check_hosts() if one.code != DONE for line in (one.text + one.error).splitlines()
                  if not line.startswith(("ok", "warning"))]
        hold(4, not errors, "`holdfast ready` says yes, and `--check` says:\n" + "\n".join(errors))
