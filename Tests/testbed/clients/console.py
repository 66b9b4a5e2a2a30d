"""`holdfast console`, as an operator starts it."""

import os
from typing import Any

from testbed.support.programs import Failure, Program

SIGNED_IN = "a browser has signed in"


class Console:
    def __init__(self, testbed: Any, *options: str) -> None:
        log = testbed.directory / f"console-{os.urandom(2).hex()}.log"
        command = testbed.cluster.tool.command("console", "--no-open", *options)
        self.program = Program(command, log, testbed.directory, is_read=True)
        #: What it has printed before the address: over SSH, how to forward its port.
        self.before: list[str] = []
        while not (line := self.line()).startswith("http://"):
            self.before.append(line)
        #: With the code that lets one browser in.
        self.address = line
        self.overview = line.split("#")[0]
        self.port = int(line.split(":")[2].split("/")[0])

    def line(self) -> str:
        """Waits for the next line that it prints."""
        assert self.program.process.stdout is not None
        if not (line := self.program.process.stdout.readline()):
            raise Failure(f"holdfast console has ended: {self.program.last_words()}")
        return str(line.strip())
