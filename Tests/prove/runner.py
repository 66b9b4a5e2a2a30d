"""Runs parts side by side, as far as the machine has capacity."""

import re
import signal
import time

from prove import results, schedule
from prove.results import Outcome
from prove.table import MAX_MINUTES, Part
from prove.workspace import PENDING, Job

SKIPPED: re.Pattern[str] = re.compile(r"^ *(?:SKIPPED|skipped +\d+ s ).*", re.MULTILINE)
FAILED: re.Pattern[str] = re.compile(r"^(?:FAILED|MISSED|FALSE) .*", re.MULTILINE)


def hangs(job: Job, part: Part) -> bool:
    """Whether it has taken longer than even a slow machine needs."""
    return job.seconds > 2 * max(MAX_MINUTES, part.minutes) * 60


def pin_failures(job: Job, part: Part, commit: str) -> list[str]:
    """Returns what to print about it."""
    if not part.rotation:
        return []
    if failed := part.rotation.pin_failures(job.output, commit):
        return [f"pinned {', '.join(failed)}; commit deploy/dev/prove.d/pinned.tsv"]
    return ["the log reports no failed case; if one caused this, add it to deploy/dev/prove.d/pinned.tsv"]


class Runner:
    def __init__(self, parts: list[Part], commit: str, slots: int) -> None:
        self.commit: str = commit
        self.slots: int = slots
        self.queue: list[Part] = schedule.in_order(parts)
        self.running: dict[Job, Part] = {}
        self.pending: list[str] = [part.name for part in parts]
        #: What earlier runs have left.
        self.others: list[str] = [name for name in (PENDING.read_text().split() if PENDING.exists() else []) if name not in self.pending]
        self.save_pending()

    def run(self) -> None:
        try:
            while self.queue or self.running:
                while part := schedule.next_part(self.queue, self.running.values(), self.slots):
                    self.queue.remove(part)
                    self.running[Job(part.name, part.commands(part.everything))] = part
                    print(f"{'started':<18}{part.name} (about {part.minutes} min)")
                time.sleep(0.2)
                for job in list(self.running):
                    if job.process.poll() is not None or hangs(job, self.running[job]):
                        job.stop()
                        self.finish(job, self.running.pop(job))
        finally:
            # A second Ctrl-C must not leave clusters behind.
            signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT, signal.SIGTERM, signal.SIGHUP})
            for job, part in self.running.items():
                # Before it is stopped, which may fail the cases that are running.
                pin_failures(job, part, self.commit)
                job.stop()
                results.record(part, Outcome.INCOMPLETE, self.commit, results.NEVER)

    def finish(self, job: Job, part: Part) -> None:
        if job.process.returncode != 0:
            outcome, details = Outcome.FAILED, [*(FAILED.findall(job.output) or job.output.splitlines())[-20:], f"log: {job.log}"]
            details += pin_failures(job, part, self.commit)
        else:
            details = SKIPPED.findall(job.output)
            is_complete = all(any(test in line for test in part.may_skip) for line in details)
            outcome = Outcome.PASSED if is_complete else Outcome.INCOMPLETE
        if hangs(job, part):
            details.append("it timed out")
        elif job.seconds > MAX_MINUTES * 60 and not part.everything:
            details.append(f"it took more than {MAX_MINUTES} minutes: split it")
        duration = f"{job.seconds // 60}:{job.seconds % 60:02}"
        results.record(part, outcome, self.commit, duration)
        if outcome is Outcome.PASSED:
            self.pending.remove(part.name)
            self.save_pending()
        print(f"{outcome:<10}{duration:>6}  {part.name}", *details, sep="\n    ")

    def save_pending(self) -> None:
        PENDING.write_text("".join(f"{name}\n" for name in self.pending + self.others))
