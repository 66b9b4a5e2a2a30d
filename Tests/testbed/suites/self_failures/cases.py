"""The cases: every part with every fault, singly and in pairs, and what each must lead to."""

import random
from dataclasses import dataclass
from enum import Enum
from itertools import combinations

#: `one-controller` is the leader, and `two-controllers` includes it. `etcd` is all three members.
CONTROLLERS: tuple[str, ...] = ("one-controller", "two-controllers", "all-controllers")
PARTS: tuple[str, ...] = ("standby-agent", *CONTROLLERS, "etcd", "primary-agent")
#: faults.py describes them.
COMMON_FAULTS: tuple[str, ...] = ("killed", "stopped", "hung", "mistyped", "expired", "blocked", "full")
#: These end without an operator.
TRANSIENT_FAULTS: tuple[str, ...] = ("restarted", "crashed", "stalled")
MORE_FAULTS: dict[str, tuple[str, ...]] = {"primary-agent": (*TRANSIENT_FAULTS, "isolated"), "etcd": ("over-quota",)}


class Outcome(Enum):
    """What must happen while the fault lasts."""

    UNDISTURBED = "no write is refused, and nothing moves"
    IN_PLACE = "nothing moves"
    RESUMED = "writes go on or resume, in either region"
    FAILED_OVER = "the standby takes over"
    SAFE = "writes may stop"


@dataclass(frozen=True)
class Breakage:
    part: str
    fault: str

    def combines_with(self, other: "Breakage") -> bool:
        """Two faults of one process would undo each other. `over-quota` restarts the controllers."""
        on_controllers: list[bool] = [one.part in CONTROLLERS or one.fault == "over-quota" for one in (self, other)]
        return self.part != other.part and not all(on_controllers)


@dataclass(frozen=True)
class Case:
    breakages: tuple[Breakage, ...]

    @property
    def name(self) -> str:
        return "+".join(f"{one.part}-{one.fault}" for one in self.breakages)

    @property
    def outcome(self) -> Outcome:
        first, *others = self.breakages
        if others:
            return Outcome.SAFE
        if first.part != "primary-agent":
            return Outcome.UNDISTURBED
        special: dict[str, Outcome] = {"restarted": Outcome.IN_PLACE, "blocked": Outcome.UNDISTURBED, "isolated": Outcome.FAILED_OVER}
        return special.get(first.fault, Outcome.RESUMED)

    @property
    def cause(self) -> str | None:
        """A regular expression for the cause that a page must name; None if no page is required."""
        first, *others = self.breakages
        # Only controllers send pages, and one that has never reached its store does not know whom to page.
        has_no_sender: bool = first.part == "all-controllers" and first.fault not in ("expired", "blocked")
        # A controller that shuts down gracefully leaves grants for five minutes, and is missed only then.
        is_announced: bool = (first.part, first.fault) == ("one-controller", "stopped")
        if others or has_no_sender or is_announced or first.fault in TRANSIENT_FAULTS:
            return None
        if first.part in CONTROLLERS:
            return r"\b(controllers?|etcd|store)\b"
        return r"\b(etcd|store)\b" if first.part == "etcd" else r"\bagents?\b"


BREAKAGES: list[Breakage] = [Breakage(part, fault) for part in PARTS for fault in (*COMMON_FAULTS, *MORE_FAULTS.get(part, ()))]
SINGLES: list[Case] = [Case((one,)) for one in BREAKAGES]
PAIRS: list[Case] = [Case((one, other)) for one, other in combinations(BREAKAGES, 2) if one.combines_with(other)]
CASES: dict[str, Case] = {one.name: one for one in (*SINGLES, *PAIRS)}


def sample(seed: int, pairs: int) -> list[Case]:
    """Every single fault, and that many pairs."""
    return [*SINGLES, *random.Random(seed).sample(PAIRS, min(pairs, len(PAIRS)))]
