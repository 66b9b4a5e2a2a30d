"""How long the stand-ins take, and which optional states they pass through: chosen by $HOLDFAST_STAND_IN_SEED.

Without a seed nothing takes time, and every state lasts for one poll. A choice depends only on the seed, its name, and how often that name
was used before, so the order of other requests does not change it.
"""
import collections
import os
import random
import threading
import time
from collections.abc import Callable
from typing import ClassVar

VARIABLE = "HOLDFAST_STAND_IN_SEED"
#: The default limit for one state, in seconds.
LONGEST = 4.0

_uses: collections.Counter[tuple[str, str]] = collections.Counter()
_lock = threading.RLock()


def seed() -> str:
    return os.environ.get(VARIABLE, "")


def draw(name: str) -> float:
    """From 0 to 1; 0 without a seed."""
    with _lock:
        _uses[seed(), name] += 1
        return random.Random(f"{seed()} {name} {_uses[seed(), name]}").random() if seed() else 0


def seconds(name: str, longest: float = LONGEST) -> float:
    return draw(name) * longest


def sometimes(name: str, *states: str) -> list[str]:
    """These states in half of the cases, and never without a seed."""
    return list(states) if draw(name) > 0.5 else []


class Delay:
    """The time that one intermediate state takes, from now."""

    #: While it is set, no new delay ends: a test can inject a fault in the middle of a wait.
    is_holding: ClassVar[bool] = False
    held: ClassVar[list["Delay"]] = []

    def __init__(self, name: str, longest: float = LONGEST) -> None:
        self.name, self.end = name, time.monotonic() + seconds(name, longest)
        if Delay.is_holding:
            Delay.held.append(self)

    @property
    def is_over(self) -> bool:
        return time.monotonic() >= self.end and self not in Delay.held

    @classmethod
    def hold(cls, is_holding: bool) -> None:
        """Releases the delays that were held so far."""
        cls.is_holding, cls.held = is_holding, []

    @classmethod
    def release(cls, count: int) -> None:
        """Releases the oldest delays. Those that began after a test read the list stay held."""
        del cls.held[:count]


class Transition:
    """States in order, and functions that take effect between them. Each state is reported at least once; the last one stays."""

    def __init__(self, name: str, *states: str | Callable[[], object], longest: float = LONGEST) -> None:
        self.name, self.future, self.longest = name, list(states), longest
        self.state, self.is_reported = "", False
        self.delay: Delay | None = None
        self.advance()

    def poll(self) -> str:
        with _lock:
            if self.is_reported and self.delay and self.delay.is_over:
                self.advance()
            self.is_reported = True
            return self.state

    def advance(self) -> None:
        while self.future:
            entry = self.future.pop(0)
            if isinstance(entry, str):
                self.state = entry
                break
            entry()
        self.delay = Delay(f"{self.name} {self.state}", self.longest) if self.future else None
