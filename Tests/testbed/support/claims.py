"""Waiting for a state, and reporting the claims that hold."""

import time
from collections.abc import Callable, Iterable
from typing import Any, TypeVar

from testbed.support.programs import DEADLINE, Failure

Subject = TypeVar("Subject")


def wait_for(what: str, question: Callable[[], Any], seconds: float = DEADLINE, pause: float = 0.1) -> Any:
    """Returns the first answer that is true."""
    end = time.monotonic() + seconds
    while True:
        asked = time.monotonic()
        if answer := question():
            return answer
        if asked > end:
            raise Failure(f"waited {seconds} s in vain for {what}")
        # A question that is work for the machine is asked a fifth of the time.
        time.sleep(min(max(pause, 4 * (time.monotonic() - asked)), 1))


def prove(subject: Subject, claims: Iterable[Callable[[Subject], None]], invariant: Callable[[], None] = lambda: None) -> None:
    """Tries the claims in turn, with a line for each, until one fails. The invariant is checked after each."""
    for claim in claims:
        began = time.monotonic()
        claim(subject)
        invariant()
        print(f"ok {time.monotonic() - began:6.1f} s  {claim.__name__.replace('_', ' ')}", flush=True)
