"""The six rules for every run, checked against the observations of customers, the shop's write job and the pager."""

import re
from bisect import bisect
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from testbed.clients.writes import Write
from testbed.services.pager import Message
from testbed.support.programs import Failure

RULES = {
    1: "never two regions that write, and no confirmed write destroyed",
    2: "nothing healthy is moved, fenced or paged about",
    3: "a lost region is replaced within the bound that lint printed, or ready has said why not",
    4: "ready, --dry-run, --check and the move itself agree",
    5: "every page names the cause and a whole command, comes once and is ended; the command does what it promised",
    6: "in the end all is as it was, with a standby that follows",
}
#: A command reaches to the end of its line or of its part of a sentence.
COMMAND = re.compile(r"(?<![\w/.-])(?:holdfast(?:-agent|-controller)?|systemctl) [a-z-][^;,()\n]*?(?=[;,()\n]|[.:] |$)")


class Broken(Exception):
    def __init__(self, rule: int, what: str) -> None:
        super().__init__(what)
        self.rule = rule


def hold(rule: int, is_so: object, otherwise: str) -> None:
    if not is_so:
        raise Broken(rule, otherwise)


@contextmanager
def by_rule(rule: int) -> Iterator[None]:
    """A failure or timeout in the block violates this rule."""
    try:
        yield
    except Failure as failure:
        raise Broken(rule, str(failure)) from failure


@dataclass(frozen=True)
class Term:
    """The period in which a region should serve: from the switchover or outage that selects it until the next one."""

    region: str
    began: float
    ended: float
    writes: list[Write]
    others: list[Write]

    @property
    def first(self) -> float:
        """The time of its first accepted write."""
        return min((one.answered for one in self.writes if one.is_taken and one.answered > self.began), default=self.ended)


def one_writer(terms: list[Term]) -> None:
    for term in terms:
        since = term.first if term is not terms[0] else 0
        late = [one for one in term.others if one.is_taken and since < one.asked and one.answered < term.ended]
        hold(1, not late, f"while {term.region} took writes, the other region took {len(late)}: {[one.name for one in late[:3]]}")


def nothing_destroyed(confirmed: list[Write], kept: set[str], where: str) -> None:
    lost = [one.name for one in confirmed if one.is_taken and one.name not in kept]
    hold(1, not lost, f"{len(lost)} confirmed writes are not {where}: {lost[:3]}")


def always_served(terms: list[Term], maintenance: list[tuple[float, float]]) -> None:
    for term in terms:
        since = term.first
        refused = [one for one in term.writes if not one.is_taken and since < one.asked and one.answered < term.ended
                   and not any(began < one.answered and one.asked < ended for began, ended in maintenance)]
        hold(2, not refused, f"{term.region} was healthy and active, and did not take {len(refused)} writes: {refused[:1]}")


def pages_have_causes(pages: list[Message], words: list[str], outage: tuple[float, float], lost: list[str]) -> None:
    """`words` are those of the variants, and `lost` the names of what was lost during the `outage`."""
    for page in pages:
        if any(word in page.text for word in words):
            continue
        hold(2, outage[0] < page.at < outage[1], f"a page while all was well: {page.text}")
        hold(5, any(name in page.text for name in lost), f"a page does not name what was lost: {page.text}")


def pages_come_once(pages: list[Message], causes_of_moves: list[str], moves: list[float]) -> None:
    """A cause that recurs with each move is a new incident each time."""

    def incident(page: Message) -> int:
        return bisect(moves, page.at) if any(cause in page.text for cause in causes_of_moves) else 0

    twice = [title for (_, title, _), times in Counter((one.key, one.title, incident(one)) for one in pages).items() if times > 1]
    hold(5, not twice, f"a page came more than once: {twice}")


def commands(text: str) -> list[str]:
    return COMMAND.findall(text)
