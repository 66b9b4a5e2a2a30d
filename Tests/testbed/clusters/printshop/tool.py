"""The program `holdfast`, as an operator or an administrator runs it."""

import subprocess
import time

from testbed.support.answer import DONE, NO_LEADER, Answer
from testbed.support.programs import DEADLINE, run

PAUSE = 0.2


class Tool:
    def __init__(self, binaries, directory):
        self.program = str(binaries / "holdfast")
        self.directory = directory

    def run(self, *arguments):
        """A command that needs no controller; a failure is raised."""
        return run(self.program, *arguments)

    def try_offline(self, *arguments):
        """A command that needs no controller; a failure is returned."""
        return self.answer([self.program, *map(str, arguments)])

    def command(self, *arguments, of=None):
        """The command line of a question to the cluster, or of an order; to one of its controllers only, if one is named."""
        file = self.directory / (f"operator-{of.id}.yaml" if of else "operator.yaml")
        return [self.program, *map(str, arguments), "--config", str(file)]

    def operate(self, *arguments):
        """A question to the controllers or an order; a failure is returned.

        While no controller leads or answers, it is tried again: it has had no effect, and that state may last only a moment.
        """
        end = time.monotonic() + DEADLINE
        while (answer := self.try_once(*arguments)).code == NO_LEADER and time.monotonic() < end:
            time.sleep(PAUSE)
        return answer

    def try_once(self, *arguments):
        """The same without another try, for when no controller will lead."""
        return self.answer(self.command(*arguments))

    def ask(self, *arguments):
        """What the controller answers as JSON; a failure is raised."""
        return self.operate(*arguments, "--output", "json").must_be(DONE).view

    @staticmethod
    def answer(command):
        done = subprocess.run(command, capture_output=True, text=True)
        return Answer(" ".join(["holdfast", *command[1:]]), done.returncode, done.stdout, done.stderr)
