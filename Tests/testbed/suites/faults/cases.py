"""The matrix of cases, and the outcome that the safety contract (3.3, 3.11, 3.12, 3.18) requires of each."""

from dataclasses import dataclass
from enum import Enum
from itertools import product

#: The switchover runbook of `holdfast init --postgres`.
STEPS: tuple[str, ...] = ("fence", "read-only", "promote", "dns", "verify", "rejoin")
#: In `request`, the fault immediately precedes the command, so the latest samples still look healthy.
PHASES: tuple[str, ...] = ("rest", "request", *STEPS)
#: Named by their roles before the move. The agents are those on the database hosts.
COMPONENTS: tuple[str, ...] = ("primary", "standby", "link", "nameserver", "source-agent", "target-agent")
FAULTS: tuple[str, ...] = ("killed", "hung", "disconnected")


class Outcome(Enum):
    """What must happen while the fault lasts, without an operator."""

    UNDISTURBED = "no write is refused, and nothing moves"
    RESTARTED = "writes resume in place, without loss"
    FAILED_OVER = "writes resume on the standby"
    LOSSLESS = "writes resume in either region, without loss"
    LEFT_STOPPED = "a page, and nothing starts or moves"
    RESUMED_OR_PAGED = "writes resume, or a page reports the outage"


@dataclass(frozen=True)
class Case:
    phase: str
    component: str
    fault: str

    @property
    def name(self) -> str:
        return f"{self.phase}-{self.component}-{self.fault}"

    @property
    def outcome(self) -> Outcome:
        is_before_move: bool = self.phase not in STEPS
        if self.phase == "rest" and self.silences("source-agent", "primary"):
            # An agent that has lost only the controller keeps its lease on promises.
            is_on_promises: bool = (self.component, self.fault) == ("source-agent", "disconnected")
            return Outcome.UNDISTURBED if is_on_promises else Outcome.FAILED_OVER
        if self.silences("source-agent", "primary"):
            return Outcome.RESUMED_OR_PAGED if is_before_move or self.phase == "fence" else Outcome.LOSSLESS
        # `promote` may have been sent, and only that agent can say whether it ran.
        if self.silences("target-agent", "standby") and not is_before_move:
            return Outcome.RESUMED_OR_PAGED
        if self.phase == "rest" and self.component == "primary":
            return {"unstartable": Outcome.FAILED_OVER, "stopped": Outcome.LEFT_STOPPED}.get(self.fault, Outcome.RESTARTED)
        if self.phase == "rest" or (self.phase == "request" and self.component in ("standby", "link", "nameserver", "target-agent")):
            return Outcome.UNDISTURBED
        return Outcome.LOSSLESS

    def silences(self, agent: str, server: str) -> bool:
        """A server is disconnected with its whole host."""
        return self.component == agent or (self.component, self.fault) == (server, "disconnected")


CASES: dict[str, Case] = {case.name: case for case in (
    Case("rest", "primary", "unstartable"), Case("rest", "primary", "stopped"),
    *(Case(*one) for one in product(PHASES, COMPONENTS, FAULTS)))}
