"""Runs parts side by side, as far as the machine has capacity."""

import re
import signal
import time

from prove import results
from prove.results import Outcome
from prove.table import MAX_MINUTES, Part
from prove.workspace import PENDING, Job

#: A part that takes this long hangs, even on a slow machine.
TIMEOUT_SECONDS: int = 2 * MAX_MINUTES * 60
SKIPPED: re.Pattern[str] = re.compile(r"^ *(?:SKIPPED|skipped +\d+ s ).*", re.MULTILINE)
FAILED: re.Pattern[str] = re.compile(r"^(?:FAILED|MISSED|FALSE) .*", re.MULTILINE)


class Runner:
    def __init__(self, parts: list[Part], commit: str, slots: int) -> None:
        self.commit: str = commit
        self.slots: int = slots
        self.queue: list[Part] = list(parts)
        self.running: dict[Job, Part] = {}
        self.pending: list[str] = [part.name for part in parts]
        #: What earlier runs have left.
        self.others: list[str] = [name for name in (PENDING.read_text().split() if PENDING.exists() else []) if name not in self.pending]
        self.save_pending()

    def run(self) -> None:
        try:
            while self.queue or self.running:
                while part := next(filter(self.fits, self.queue), None):
                    self.queue.remove(part)
                    self.running[Job(part.name, part.run)] = part
                    print(f"{'started':<18}{part.name} (about {part.minutes} min)")
                time.sleep(0.2)
                for job in list(self.running):
                    if job.process.poll() is not None or job.seconds > TIMEOUT_SECONDS:
                        job.stop()
                        self.finish(job, self.running.pop(job))
        finally:
            # A second Ctrl-C must not leave clusters behind.
            signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT, signal.SIGTERM, signal.SIGHUP})
            for job, part in self.running.items():
                job.stop()
                results.record(part, Outcome.INCOMPLETE, self.commit, results.NEVER)

    def fits(self, part: Part) -> bool:
        others = self.running.values()
        if part.compiles and any(other.compiles for other in others):
            return False
        return not others or part.slots + sum(other.slots for other in others) <= self.slots

    def finish(self, job: Job, part: Part) -> None:
        if job.process.returncode != 0:
            outcome, details = Outcome.FAILED, [*(FAILED.findall(job.output) or job.output.splitlines())[-20:], f"log: {job.log}"]
        else:
            details = SKIPPED.findall(job.output)
            is_complete = all(any(test in line for test in part.may_skip) for line in details)
            outcome = Outcome.PASSED if is_complete else Outcome.INCOMPLETE
        if job.seconds > TIMEOUT_SECONDS:
            details.append("it timed out")
        elif job.seconds > MAX_MINUTES * 60:
            details.append(f"it took more than {MAX_MINUTES} minutes: split it")
        duration = f"{job.seconds // 60}:{job.seconds % 60:02}"
        results.record(part, outcome, self.commit, duration)
        if outcome is Outcome.PASSED:
            self.pending.remove(part.name)
            self.save_pending()
        print(f"{outcome:<10}{duration:>6}  {part.name}", *details, sep="\n    ")

    def save_pending(self) -> None:
        PENDING.write_text("".join(f"{name}\n" for name in self.pending + self.others))
