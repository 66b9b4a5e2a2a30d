"""A host of one processor and one memory cgroup, and the loads on it. Each load is bounded, and ends by itself.

Run as a program, it takes memory: pressure.py DIRECTORY MB_HELD MB_READ SECONDS.
"""

import mmap
import os
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from ipaddress import IPv4Address
from pathlib import Path
from typing import Any

from testbed.clusters.printshop.world import World
from testbed.hosts.network import inside
from testbed.hosts.regions import EAST
from testbed.support.programs import DEADLINE, Failure, Program, children

MB = 1 << 20
#: What is left for the agent, the server, the busy loops and the page cache.
SPARE_MB = 192
CGROUPS = Path("/sys/fs/cgroup")
#: Units start at nice -10. These lead to the -5 of the agent's unit, and to the 0 of an ordinary program.
AS_AGENT, AS_ORDINARY = ["nice", "-n", "5"], ["nice", "-n", "10"]
BUSY = 'for ((i = 0; i < $1; i++)); do while ((SECONDS < $2)); do :; done & done; wait'
#: Every second address from here on is blocked; the lab has none of them.
FIRST_BLOCKED = IPv4Address("10.0.0.0")


@contextmanager
def disk() -> Iterator[Path]:
    """A directory whose pages the kernel can evict, which it cannot where /tmp is in memory."""
    with tempfile.TemporaryDirectory(prefix="holdfast-bench-", dir="/var/tmp") as directory:
        yield Path(directory)


@contextmanager
def memory_cgroup(megabytes: int) -> Iterator[Path | None]:
    if not megabytes:
        yield None
        return
    cgroup = None
    try:
        try:
            parent, is_unified = hierarchy("memory")
            cgroup = Path(tempfile.mkdtemp(prefix="holdfast-bench-", dir=parent))
            (cgroup / ("memory.max" if is_unified else "memory.limit_in_bytes")).write_text(str(megabytes * MB))
        except OSError as failure:
            raise Failure(f"cannot make a memory cgroup: {failure}; --memory 0 measures without memory pressure") from failure
        yield cgroup
    finally:
        if cgroup:
            remove_cgroup(cgroup)


def own_cgroup(controller: str) -> Path:
    own = {kind: path.lstrip("/") for _, kinds, path in (line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines())
           for kind in kinds.split(",")}
    return CGROUPS / controller / own[controller] if controller in own else CGROUPS / own.get("", "")


def hierarchy(controller: str) -> tuple[Path, bool]:
    """The cgroup nearest to that of this process whose children can have such a limit, and whether it is of cgroup v2."""
    own = own_cgroup(controller)
    if not (own / "cgroup.subtree_control").exists():
        return own, False
    for parent in (own, *own.parents):
        if parent.is_relative_to(CGROUPS) and controller in (parent / "cgroup.subtree_control").read_text().split():
            return parent, True
    raise OSError(f"the {controller} controller is not enabled")


def remove_cgroup(cgroup: Path) -> None:
    """Processes that were killed stay in it for a moment."""
    end = time.monotonic() + DEADLINE
    while (cgroup / "cgroup.procs").read_text() and time.monotonic() < end:
        time.sleep(0.1)
    cgroup.rmdir()


def major_faults(program: Program) -> int:
    return int(Path(f"/proc/{program.process.pid}/stat").read_text().rsplit(")", 1)[1].split()[9])


class Host:
    """In the network of the first region."""

    def __init__(self, lab: World, processor: int, disk: Path, cgroup: Path | None) -> None:
        self.lab, self.processor, self.disk, self.cgroup = lab, processor, disk, cgroup
        self.loads: list[str] = []

    # Its programs

    def take_in(self, process: int) -> None:
        """Moves a running single-threaded process and its descendants to this host."""
        with suppress(ProcessLookupError):
            os.sched_setaffinity(process, [self.processor])
            if self.cgroup:
                (self.cgroup / "cgroup.procs").write_text(str(process))
        for child in children(process):
            self.take_in(child)

    def command(self, *command: object) -> list[object]:
        entering = ["sh", "-c", 'echo $$ >"$0" && exec "$@"', self.cgroup / "cgroup.procs"] if self.cgroup else []
        return [*entering, "taskset", "--cpu-list", self.processor, *command]

    def agent_command(self, command: list[Any]) -> list[object]:
        """With a copy of the program that is not cached yet: a page counts for the cgroup that reads it first."""
        copy = shutil.copy(command[0], self.disk)
        with open(copy, "rb") as file:
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        return self.command(*AS_AGENT, copy, *command[1:])

    # Its loads

    def add_blocklist(self, entries: int) -> None:
        if entries:
            addresses = ", ".join(str(FIRST_BLOCKED + 2 * number) for number in range(entries))
            inside(EAST, "nft", "-f", "-", input=f"""table inet blocklist {{
                set blocked {{ type ipv4_addr; flags interval; elements = {{ {addresses} }}; }}
                chain input {{ type filter hook input priority 0; ip saddr @blocked drop; }}
            }}\n""")

    def fill_memory(self, megabytes: int, seconds: int) -> None:
        """Returns when it is full. This load has priority over the busy loops, or it would hardly read."""
        if megabytes:
            self.start("memory-load", sys.executable, "-B", __file__, self.disk, megabytes - SPARE_MB, 2 * megabytes, seconds + DEADLINE)
            self.lab.wait_for("the memory to be full", self.memory_limit_hits)

    def keep_busy(self, loops: int, seconds: int) -> None:
        if loops:
            self.start("processor-load", *AS_ORDINARY, "bash", "-c", BUSY, "bash", loops, seconds + DEADLINE)

    def start(self, name: str, *command: object) -> None:
        self.lab.cluster.units.add(name, EAST, self.command(*command))
        self.lab.cluster.units.start(name)
        self.loads.append(name)

    def relieve(self) -> None:
        for name in self.loads:
            loops = children(self.lab.cluster.program(name).process.pid)
            self.lab.cluster.units.kill(name)
            for loop in loops:
                with suppress(ProcessLookupError):
                    os.kill(loop, signal.SIGKILL)
        inside(EAST, "nft", "add table inet blocklist; delete table inet blocklist")

    def memory_limit_hits(self) -> int:
        if not self.cgroup:
            return 0
        if (events := self.cgroup / "memory.events").exists():
            return int(dict(line.split() for line in events.read_text().splitlines())["max"])
        return int((self.cgroup / "memory.failcnt").read_text())


def take_memory(directory: str, held_mb: int, read_mb: int, seconds: int) -> None:
    """The file is sparse, so it fills the page cache and spares the disk. Its pages are mapped, so they compete with programs' code."""
    end = time.monotonic() + seconds
    # Make this process the OOM killer's first choice.
    Path("/proc/self/oom_score_adj").write_text("1000")
    with tempfile.TemporaryFile(dir=directory) as file:
        file.truncate(read_mb * MB)
        with mmap.mmap(-1, held_mb * MB, mmap.MAP_PRIVATE) as held, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as read:
            while time.monotonic() < end:
                held[::mmap.PAGESIZE] = b"x" * (len(held) // mmap.PAGESIZE)
                read[::mmap.PAGESIZE]


if __name__ == "__main__":
    take_memory(sys.argv[1], *map(int, sys.argv[2:]))
