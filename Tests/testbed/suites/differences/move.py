"""One planned move to a standby with some differences, and what the application saw of it."""

import time
from contextlib import suppress
from dataclasses import dataclass, field
from enum import Enum
from typing import Any

from testbed.hosts.namespace import NamespaceHost
from testbed.suites.differences.cluster import DifferencesCluster, Fingerprint, changes, is_locked_out, takes_writes
from testbed.suites.differences.screening import Group
from testbed.support.answer import DONE, REFUSED, Answer
from testbed.support.claims import wait_for
from testbed.support.programs import Failure

SWITCHOVER: str = "holdfast switchover shop --reason test --output json"
#: In seconds. An incomplete audit, or a refusal without a finding, may be due to a busy machine. It counts only if it lasts this long.
SLOWNESS: int = 45
#: In seconds: how long the application's writes may still fail after the command has ended.
RESUMPTION: int = 20


class Outcome(Enum):
    MOVED = "moved"
    REFUSED = "refused"
    ROLLED_BACK = "rolled back"


@dataclass
class Move:
    outcome: Outcome
    #: In Holdfast's words.
    reason: str = ""
    #: The findings for which it was refused: their codes, by subject.
    findings: dict[str, str] = field(default_factory=dict)
    #: How the application's results differ afterwards.
    changes: list[str] = field(default_factory=list)


class Mover:
    def __init__(self, cluster: DifferencesCluster, baseline: Fingerprint) -> None:
        self.cluster, self.baseline = cluster, baseline

    def move(self, group: Group, disables_standby: bool = False, options: str = "") -> Move:
        cluster: DifferencesCluster = self.cluster
        cluster.diary.note("differences:", *(one.name for one in group))
        cluster.reset(self.baseline)
        cluster.add_marker(cluster.standby)
        self.wait_until_only_the_marker_refuses()
        cluster.load(cluster.standby, group)
        # Differences can disable it together. Their group is then split, without waiting for the refusal to last.
        disables_standby = disables_standby or len(group) > 1 and not cluster.follows(5)
        if not disables_standby:
            self.wait_for_audit()
        move: Move = self.request(f"{SWITCHOVER} {options}", disables_standby)
        move.changes = changes(self.baseline, self.settled_fingerprint())
        cluster.diary.note(f"{move.outcome.value}: {move.reason}", *move.changes)
        return move

    def wait_until_only_the_marker_refuses(self) -> None:
        """So a later refusal is caused by the differences, and not by what an earlier move has left."""
        reasons: list[str] = []

        def is_so() -> bool:
            reasons[:] = denials(self.cluster.desk.type(f"{SWITCHOVER} --dry-run", is_noted=False))
            return len(reasons) == 1 and self.cluster.MARKER in reasons[0]

        try:
            wait_for("a healthy cluster in which only the marker refuses a move", is_so, pause=0.5)
        except Failure as failure:
            raise Failure(f"{failure}: {reasons}") from failure

    def wait_for_audit(self) -> None:
        """On a busy machine an audit can run out of time, and what is not checked refuses no move."""
        end: float = time.monotonic() + SLOWNESS

        def is_complete() -> bool:
            found: list[dict[str, str]] = self.all_findings()
            unchecked: list[str] = [one["evidence"] for one in found if one["code"] == "not-checked"]
            if unchecked:
                self.cluster.diary.note(*unchecked)
            return not (unchecked or any(self.cluster.MARKER in one["evidence"] for one in found)) or time.monotonic() > end

        wait_for("an audit of the differences", is_complete, pause=0.5)

    def request(self, command: str, disables_standby: bool) -> Move:
        cluster: DifferencesCluster = self.cluster
        source, started = cluster.active, self.start_time()
        first_refusal: float | None = None

        def conclusive_move() -> Move | None:
            nonlocal first_refusal
            answer: Answer = cluster.desk.type(command, is_noted=False)
            cluster.diary.note(f"{command} [{answer.code}]", message(answer), *denials(answer))
            if answer.code != REFUSED:
                cluster.find_active()
                if cluster.active is not source:
                    if answer.code != DONE and is_locked_out(cluster.fingerprint()) and self.returns_to(source):
                        return Move(Outcome.ROLLED_BACK, message(answer))
                    return Move(Outcome.MOVED, "" if answer.code == DONE else message(answer))
                if self.start_time() != started:
                    return Move(Outcome.ROLLED_BACK, message(answer))
            reasons: list[str] = denials(answer) or [message(answer)]
            if any(cluster.MARKER in reason for reason in reasons):
                return None
            move = Move(Outcome.REFUSED, "; ".join(reasons), self.findings(reasons))
            first_refusal = first_refusal or time.monotonic()
            return move if move.findings or disables_standby or time.monotonic() - first_refusal > SLOWNESS else None

        move: Move = wait_for("a move, or a refusal that does not name the marker", conclusive_move, pause=0.5)
        return move

    def returns_to(self, source: NamespaceHost) -> bool:
        """Holdfast switches back after the failed command has ended. Waits for that, and for its rejoin."""
        def has_returned() -> bool:
            self.cluster.find_active()
            return self.cluster.active is source and takes_writes(self.cluster.fingerprint()) and self.cluster.follows(3)

        with suppress(Failure):
            wait_for("the rollback", has_returned, pause=0.5)
        return self.cluster.active is source

    def start_time(self) -> str:
        """Every move stops the primary, so this tells a refusal from a rollback."""
        return self.cluster.ask(self.cluster.active, "SELECT pg_postmaster_start_time()").text

    def all_findings(self) -> list[dict[str, str]]:
        obstacles: list[dict[str, Any]] = self.cluster.holdfast("ready --output json", is_noted=False).view[0]["obstacles"]
        return [one["finding"] for one in obstacles if "finding" in one]

    def findings(self, reasons: list[str]) -> dict[str, str]:
        return {one["subject"]: one["code"] for one in self.all_findings() if any(one["evidence"] in reason for reason in reasons)}

    def settled_fingerprint(self) -> Fingerprint:
        end: float = time.monotonic() + RESUMPTION
        # The first run that writes may have begun while the application could not.
        wait_for("writes", lambda: takes_writes(self.cluster.fingerprint()) or time.monotonic() > end)
        return self.cluster.fingerprint()


def view(answer: Answer) -> dict[str, Any]:
    return dict(answer.view) if answer.text.startswith("{") else {}


def denials(answer: Answer) -> list[str]:
    return [one["reason"] for one in view(answer).get("view", {}).get("denials", [])]


def message(answer: Answer) -> str:
    return str(view(answer).get("message") or answer.error.strip() or answer.text.strip())
