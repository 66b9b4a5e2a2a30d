"""Waiting for a state, and reporting the claims that hold."""

import time
from collections.abc import Callable, Iterable
from typing import Any, TypeVar

from testbed.support.programs import DEADLINE, Failure

Subject = TypeVar("Subject")


def wait_for(what: str, question: Callable[[], Any], seconds: float = DEADLINE, pause: float = 0.1) -> Any:
    """Polls, and returns the first truthy result."""
    end = time.monotonic() + seconds
    while True:
        asked = time.monotonic()
        if answer := question():
            return answer
        if asked > end:
            raise Failure(f"waited {seconds} s in vain for {what}")
        # Limits an expensive poll to a fifth of the elapsed time.
        time.sleep(min(max(pause, 4 * (time.monotonic() - asked)), 1))


def prove(subject: Subject, claims: Iterable[Callable[[Subject], None]], invariant: Callable[[], None] = lambda: None) -> None:
    """Tests the claims in order, printing a line for each, until one fails. Checks the invariant after each."""
    for claim in claims:
        began = time.monotonic()
        claim(subject)
        invariant()
        print(f"ok {time.monotonic() - began:6.1f} s  {claim.__name__.replace('_', ' ')}", flush=True)
