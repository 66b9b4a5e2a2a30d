"""One case on a ready system: inject the faults, watch without intervening, repair them, and judge the history of writes."""

import math
import re
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, field
from itertools import pairwise

from testbed.clients.writes import Write
from testbed.services.pager import Message
from testbed.suites.self_failures.cases import Case, Outcome
from testbed.suites.self_failures.system import CLIENTS, System
from testbed.support.claims import wait_for
from testbed.support.programs import Failure

#: In seconds, for writes to resume or a page to arrive: several times what they take.
PATIENCE: int = 90
#: In seconds: how long a pair of faults lasts after its grace, so that a fenced primary can be failed over.
FAILOVER: int = 15
#: In seconds: how long repaired parts get to become a second writer, before the system counts as recovered.
SETTLING: int = 5
#: In seconds: a longer pause is reported although no write was refused.
STALL: int = 1


@dataclass
class Result:
    case: str
    seconds: float = 0
    #: The longest time for which a client had no write acknowledged in either region, in seconds. None if writes went on.
    gap: float | None = None
    #: Whether writes went on or resumed before the repair. If not, `gap` ends at the repair.
    has_resumed: bool = False
    has_moved: bool = False
    #: How many writes the old primary acknowledged between the new one's first and the repair.
    split_writes: int = 0
    #: Of the first page.
    page_seconds: float | None = None
    page_title: str = ""
    violations: list[str] = field(default_factory=list)
    #: Why the case could not be run to its end.
    failure: str = ""
    is_reusable: bool = False


def within(seconds: float, question: Callable[[], object]) -> bool:
    try:
        return bool(wait_for("", question, seconds, pause=0.5))
    except Failure:
        return False


def cause_of(page: Message) -> str:
    """A briefing mentions agents and controllers whatever has failed, so only its title, cause and problem count."""
    return "\n".join([page.title, *(line for line in page.details if line.startswith(("cause:", "problem:")))])


class Trial:
    def __init__(self, system: System, case: Case, expects_pages: bool) -> None:
        self.system: System = system
        self.case: Case = case
        self.cause: str | None = case.cause if expects_pages else None
        self.result = Result(case.name)
        self.began: float = time.monotonic()
        self.repaired: float = math.inf

    def run(self) -> Result:
        try:
            with ExitStack() as repairs:
                self.inject(repairs)
                self.observe()
                self.repaired = time.monotonic()
                self.system.cluster.diary.note(f"repairing: {self.case.name}")
            self.recover()
        except Failure as failure:
            self.result.failure = str(failure)
        self.judge()
        return self.result

    def require(self, is_so: object, violation: str) -> None:
        if not is_so:
            self.result.violations.append(violation)

    @property
    def pages(self) -> list[Message]:
        return [one for one in self.system.cluster.pager.pages if one.at > self.began]

    def inject(self, repairs: ExitStack) -> None:
        faults = [self.system.fault(one) for one in self.case.breakages]
        self.system.cluster.diary.note(f"injecting: {self.case.name}")
        self.began = time.monotonic()
        for fault in faults:
            repairs.enter_context(fault)

    def observe(self) -> None:
        system, outcome = self.system, self.case.outcome
        grace: float = system.grace() + (FAILOVER if outcome is Outcome.SAFE else 0)
        proving: float = time.monotonic() + grace
        time.sleep(grace)
        self.result.has_resumed = within(SETTLING if outcome is Outcome.SAFE else PATIENCE, lambda: system.takes_writes(since=proving))
        self.require(self.result.has_resumed or outcome is Outcome.SAFE, "writes do not resume without an operator")
        if outcome is Outcome.FAILED_OVER:
            self.require(system.takes_writes(system.away, since=self.began), "the standby has not taken over")
        if cause := self.cause:
            left: float = proving + PATIENCE - time.monotonic()
            is_named: bool = within(left, lambda: any(re.search(cause, cause_of(one)) for one in self.pages))
            self.require(is_named, f"no page names the cause, {cause}: {[one.title for one in self.pages]}")
        if pages := self.pages:
            self.result.page_seconds, self.result.page_title = round(pages[0].at - self.began, 1), pages[0].title
        self.measure_gap()

    def measure_gap(self) -> None:
        ended: float = time.monotonic()
        taken: list[Write] = [one for one in self.system.attempts(since=self.began) if one.is_taken]
        instants = ([self.began, *sorted(one.answered for one in taken if one.name.startswith(prefix)), ended]
                    for prefix in CLIENTS.values())
        gap: float = max(later - earlier for each in instants for earlier, later in pairwise(each))
        if self.refused or gap > STALL:
            self.result.gap = round(gap, 1)

    @property
    def refused(self) -> list[Write]:
        return [one for one in self.system.attempts(self.system.home, since=self.began) if not one.is_taken]

    def recover(self) -> None:
        system: System = self.system
        settled: float = time.monotonic() + SETTLING
        is_back: bool = within(SETTLING + PATIENCE, lambda: system.takes_writes(since=settled))
        self.require(is_back, "writes do not resume after the repair")
        if system.takes_writes(system.away, since=self.began) or system.has_moved():
            self.result.has_moved = True
            # The old primary's agent may only now be back.
            time.sleep(FAILOVER)
        elif is_back:
            self.result.is_reusable = within(PATIENCE, system.is_ready)
            self.result.has_moved = system.has_moved()

    def judge(self) -> None:
        system, result = self.system, self.result
        if new := [one.answered for one in system.attempts(system.away) if one.is_taken]:
            first: float = min(new)
            late: list[Write] = [one for one in system.attempts(system.home) if one.is_taken and one.answered > first]
            result.has_moved, result.split_writes = True, sum(one.answered < self.repaired for one in late)
            self.require(not late, f"TWO WRITERS: the old primary acknowledged {len(late)} writes after the new one's first: {late[:2]}")
        if self.case.outcome in (Outcome.UNDISTURBED, Outcome.IN_PLACE):
            self.require(not result.has_moved, "the application was moved")
        if self.case.outcome is Outcome.UNDISTURBED and (refused := self.refused):
            self.require(False, f"{len(refused)} writes were refused, from {refused[0].asked - self.began:.1f} s after the fault")
        result.is_reusable = result.is_reusable and not result.has_moved
        result.seconds = time.monotonic() - self.began
