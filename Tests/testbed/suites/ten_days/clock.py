"""The wall clock of the hosts. This process, and Go programs such as Gitea and restic, keep the true time."""

import struct
import time
from pathlib import Path

from testbed.hosts.host import Host
from testbed.support.programs import run

MINUTE: int = 60
HOUR: int = 60 * MINUTE
DAY: int = 24 * HOUR


class Clock:
    def __init__(self, shared: Path) -> None:
        self.file: Path = shared / "clock.jumps"
        self.library: Path = shared / "clock.so"
        #: The seconds that it skips at each true second.
        self.jumps: list[tuple[int, int]] = []
        self.file.write_bytes(bytes(4096))
        run("gcc", "-O", "-shared", "-fPIC", f'-DJUMPS="{self.file}"', "-o", self.library, Path(__file__).with_name("clock.c"))

    def install(self, host: Host) -> None:
        """Unlike LD_PRELOAD, this also reaches programs that are started with a clean environment."""
        host.write("/etc/ld.so.preload", f"{self.library}\n")

    def at(self, true: float) -> float:
        return true + sum(seconds for since, seconds in self.jumps if since <= true)

    @property
    def now(self) -> float:
        return self.at(time.time())

    def advance(self, seconds: int) -> None:
        """The jump is written ahead of time, so that all programs see it at the same instant."""
        since: int = int(time.time() + 1.5)
        with self.file.open("r+b") as file:
            file.seek(16 * len(self.jumps))
            self.jumps.append((since, seconds))
            file.write(struct.pack("qq", since, int(self.at(since)) - since))
        time.sleep(max(since - time.time(), 0))


def written(moment: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(moment))
