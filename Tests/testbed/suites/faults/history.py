"""Checks the acknowledged writes of a finished case: one writer at a time, and no unannounced loss."""

import re

from testbed.clients.writes import Write
from testbed.suites.applications.claims import SECONDS
from testbed.suites.variants.rules import hold

ANNOUNCEMENT: re.Pattern[str] = re.compile(r"loses at most (\w+) of writes(?: \(\D*(\d+) transaction)?")


def expect_one_writer(source: list[Write], target: list[Write], epoch: int) -> None:
    """The target has at most one term, and each change of the writer takes an epoch."""
    if not target:
        return
    first: float = min(one.answered for one in target)
    last: float = max(one.asked for one in target)
    later: list[Write] = [one for one in source if one.asked > first]
    overlap: list[str] = [one.name for one in later if one.answered < last]
    hold(1, not overlap, f"the source took {len(overlap)} writes while the target did: {overlap[:3]}")
    hold(1, epoch >= (3 if later else 2), f"the writer has changed without a new epoch: it is {epoch}")


def expect_announced(lost: list[Write], notifications: str) -> None:
    if not lost:
        return
    span: float = max(one.asked for one in lost) - min(one.answered for one in lost)
    announced: list[tuple[str, str]] = ANNOUNCEMENT.findall(notifications)
    hold(1, announced, f"{len(lost)} acknowledged writes are lost, and no loss was announced")
    duration, transactions = announced[-1]
    seconds: float = sum(int(number) * SECONDS[unit] for number, unit in re.findall(r"(\d+)(ms|h|m|s)", duration))
    hold(1, seconds > 0 and span <= seconds, f"{span:.1f} s of writes are lost, and {duration} were announced")
    hold(1, not transactions or len(lost) <= int(transactions), f"{len(lost)} writes are lost, and {transactions} were announced")
