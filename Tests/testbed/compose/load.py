"""A client that keeps writing while Holdfast works."""

import itertools
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from testbed.compose.projects import Project
from testbed.support.answer import expect
from testbed.support.claims import wait_for
from testbed.support.programs import Failure


class Load:
    def __init__(self, project: Project) -> None:
        self.project = project
        self.acknowledged: list[int] = []
        self.refused: list[int] = []
        self.ended = threading.Event()
        #: How many were acknowledged before the block.
        self.earlier = 0

    @contextmanager
    def running(self) -> Iterator[None]:
        """Writes are acknowledged both before and after the block."""
        thread = threading.Thread(target=self._write)
        thread.start()
        try:
            wait_for("the first writes", lambda: len(self.acknowledged) >= 3)
            self.earlier = len(self.acknowledged)
            yield
            count = len(self.acknowledged)
            wait_for("a write after the backup", lambda: len(self.acknowledged) > count)
        finally:
            self.ended.set()
            thread.join()

    def expect_recovered(self, project: Project) -> None:
        """No write was refused, and it has exactly those up to one moment of the backup, each with its file."""
        expect(not self.refused, f"the backup has refused no write: {self.refused}")
        found = project.read()
        expect(len(found) >= self.earlier and found == self.acknowledged[:len(found)],
               f"the records {found} are those of {self.acknowledged} up to the cut")

    def _write(self) -> None:
        for number in itertools.takewhile(lambda _: not self.ended.wait(0.2), itertools.count(1)):
            outcome = self.refused
            with suppress(Failure):
                self.project.write(number)
                outcome = self.acknowledged
            outcome.append(number)
