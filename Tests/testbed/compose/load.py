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

    @contextmanager
    def running(self) -> Iterator[None]:
        """Writes are acknowledged both before and after the block."""
        thread = threading.Thread(target=self._write)
        thread.start()
        try:
            wait_for("the first writes", lambda: len(self.acknowledged) >= 3)
            yield
            count = len(self.acknowledged)
            wait_for("a write after the backup", lambda: len(self.acknowledged) > count)
        finally:
            self.ended.set()
            thread.join()

    def expect_recovered(self, project: Project) -> None:
        """It has exactly those acknowledged writes that preceded the backup's pause, each with its file."""
        expect(self.refused, "the client has noticed the pause")
        found = [number for number in project.read() if number not in self.refused]
        expect(any(found == [number for number in self.acknowledged if number < pause] for pause in self.refused),
               f"the records {found} are those of {self.acknowledged} up to the pause")

    def _write(self) -> None:
        for number in itertools.takewhile(lambda _: not self.ended.wait(0.5), itertools.count(1)):
            outcome = self.refused
            with suppress(Failure):
                self.project.write(number)
                outcome = self.acknowledged
            outcome.append(number)
