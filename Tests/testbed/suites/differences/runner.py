"""Judges the cases on one cluster. Run in namespaces of its own: runner.py BINARIES DISKS LOGS GROUP_SIZE CASE…"""

import os
import shutil
import sys
import textwrap
import time
from collections import Counter
from pathlib import Path

from testbed.hosts.host import Diary
from testbed.suites.differences import application, settings
from testbed.suites.differences.cases import CONTROL, CONTROLS, OVERRIDDEN, cases
from testbed.suites.differences.cluster import DifferencesCluster, Fingerprint, changes
from testbed.suites.differences.configuration import Difference
from testbed.suites.differences.move import Move, Mover, Outcome
from testbed.suites.differences.screening import Group, Screening, groups, halves, screen
from testbed.support.answer import expect
from testbed.support.programs import Failure, run

#: A refusal names at most 15 findings of one code.
NAMED_AT_ONCE: int = 15
#: A busy machine can exceed the plan's downtime budget, so a rollback counts only if it happens this often in a row.
ROLLBACKS: int = 3
FAILED: str = "failed"
#: In characters, for what Holdfast and the workload say.
WIDTH: int = 240


class Runner:
    def __init__(self, cluster: DifferencesCluster, group_size: int) -> None:
        self.cluster, self.group_size = cluster, group_size
        self.verdicts: dict[str, str] = {}
        self.reported_at: float = time.monotonic()

    def run(self, chosen: list[Difference]) -> None:
        self.cluster.create_primary()
        baseline: Fingerprint = self.take_baseline()
        differences: list[Difference] = [one for one in chosen if one not in CONTROLS]
        self.screening: Screening = screen(self.cluster, differences, baseline)
        noticed, disabling = self.screening.noticed, self.screening.disabling
        self.cluster.guard()
        self.mover = Mover(self.cluster, baseline)
        self.report("", f"set-up: of {len(differences)} differences, the workload notices {len(noticed)}, and {len(disabling)} disable a standby")

        for control in (one for one in CONTROLS if one in chosen):
            self.judge_control(control)
        for one in self.screening.ignored:
            self.record([one], FAILED, "PostgreSQL does not take this value: choose another in settings.py")
        rest: list[Difference] = [one for one in differences if one not in disabling + self.screening.ignored]
        for group in groups([one for one in rest if one not in noticed], self.group_size):
            self.judge(group)
        for group in groups([one for one in rest if one in noticed and one.setting], min(self.group_size, NAMED_AT_ONCE)):
            self.judge(group)
        for one in [one for one in rest if one in noticed and not one.setting] + disabling:
            self.judge([one])

    def take_baseline(self) -> Fingerprint:
        baseline: Fingerprint = self.cluster.fingerprint()
        wrong: list[str] = [f"{name}: {result}" for name, result in baseline.items()
                            if result.startswith(application.ERROR) != (name.partition(": ")[2] in application.REJECTED)]
        expect(not wrong, f"only the workload's rejected statements fail: {wrong}")
        unstable: list[str] = changes(baseline, self.cluster.fingerprint())
        expect(not unstable, f"the workload is repeatable: {unstable}")
        return baseline

    # Verdicts

    def move(self, group: Group, options: str = "") -> Move:
        for _ in range(ROLLBACKS):
            move: Move = self.mover.move(group, any(one in self.screening.disabling for one in group), options)
            if move.outcome is not Outcome.ROLLED_BACK or move.changes or self.locks_out(group):
                break
        return move

    def locks_out(self, group: Group) -> bool:
        return any(one in self.screening.locking_out for one in group)

    def judge_control(self, control: Difference) -> None:
        move: Move = self.move([control], f"--override setting-differs:{control.setting}" if control is OVERRIDDEN else "")
        if move.outcome is Outcome.MOVED and bool(move.changes) == (control is not CONTROL):
            self.record([control], move.outcome.value)
        else:
            self.record([control], FAILED, f"{move.outcome.value}, with {len(move.changes)} changed results", move.reason, *move.changes)

    def judge(self, group: Group) -> None:
        move: Move = self.move(group)
        outcome: str = move.outcome.value
        is_right: bool = not move.changes and (move.outcome is not Outcome.ROLLED_BACK or self.locks_out(group))
        named: Group = [one for one in group if one.setting in move.findings]
        if is_right and (move.outcome is Outcome.MOVED or len(group) == 1):
            self.record(group, outcome, " ".join(f"{code}:{subject}" for subject, code in move.findings.items()) or move.reason)
        elif len(group) == 1:
            self.record(group, FAILED, f"{outcome}, and {'the results differ' if move.changes else 'not for a login'}", move.reason,
                        *move.changes)
        elif is_right and named:
            self.record(named, outcome, *textwrap.wrap(" ".join(one.setting for one in named), WIDTH))
            self.judge_rest([one for one in group if one not in named])
        else:
            self.cluster.diary.note(f"{len(group)} differences are split")
            for part in [[one] for one in group] if move.changes and group[0] in self.screening.noticed else halves(group):
                self.judge(part)
            # One difference may hide another from Holdfast.
            if not is_right and all(self.verdicts[one.name] != FAILED for one in group):
                self.record(group, FAILED, f"{outcome} wrongly together, although each part passes", move.reason, *move.changes)

    def judge_rest(self, rest: Group) -> None:
        """What the workload notices and Holdfast did not name would fail together too."""
        for part in [[one] for one in rest] if rest and rest[0] in self.screening.noticed else filter(None, [rest]):
            self.judge(part)

    # Output

    def record(self, group: Group, verdict: str, *details: str) -> None:
        self.verdicts |= {one.name: verdict for one in group}
        title: str = f"{group[0].name}: {group[0].description}" if len(group) == 1 else f"{len(group)} differences"
        lines: list[str] = [line[:WIDTH] for line in details if line][:8]
        self.report("FAILED" if verdict == FAILED else "ok", "\n    ".join([title if verdict == FAILED else f"{title}: {verdict}", *lines]))

    def report(self, state: str, text: str) -> None:
        began, self.reported_at = self.reported_at, time.monotonic()
        print(f"{state:<8}{self.reported_at - began:5.0f} s  {text}", flush=True)


def main() -> int:
    if os.getppid() != 1 or run("ip", "-oneline", "link", "show", "up"):
        sys.exit("a run would change this machine unless it has namespaces of its own: run deploy/dev/suite differences")
    binaries, disks, logs = map(Path, sys.argv[1:4])
    known: dict[str, Difference] = cases(settings.catalog())
    chosen: list[Difference] = [known[name] for name in sys.argv[5:]]
    run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", disks)
    cluster = DifferencesCluster(binaries, disks, Diary(logs / "diary"))
    runner = Runner(cluster, int(sys.argv[4]))
    try:
        runner.run(chosen)
    except Failure as failure:
        runner.report("FAILED", f"the cluster cannot go on: {failure}")
    counts: Counter[str] = Counter(runner.verdicts.get(one.name, "not tried") for one in chosen)
    print(f"cases: {', '.join(f'{count} {verdict}' for verdict, count in counts.most_common())}")
    if not counts[FAILED] and not counts["not tried"]:
        return 0
    for host in cluster.hosts:
        if host.disks["/var/log"].exists():
            shutil.copytree(host.disks["/var/log"], logs / host.label)
    print(f"the diary and the logs: {logs}")
    return 1


if __name__ == "__main__":
    sys.exit(main())
