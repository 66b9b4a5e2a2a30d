"""Blank servers for the samples, whose files name absolute paths such as /srv and /var/lib/mysql."""

import shlex
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from testbed.compose.engine import Engine
from testbed.compose.servers import Servers
from testbed.hosts.host import Diary, Host
from testbed.suites.formats.sample import Sample
from testbed.support.answer import Answer
from testbed.support.programs import Failure, Program, children, run

#: How far Holdfast's clock is ahead by default: beyond every RPO and retention period, so the result cannot change as samples age.
TEN_YEARS: int = 3653 * 24 * 3600
#: The samples' webhook. Each server has this address itself, and refuses the connection.
WEBHOOK: str = "203.0.113.53"

# The programs are mounted first, because their directory may be below one that is hidden afterwards.
BOOT: str = """
mkdir -p etc work run/holdfast-programs
mount --bind "$0" run/holdfast-programs
mount -t overlay -o lowerdir=/etc,upperdir=etc,workdir=work none /etc
mount --rbind run /run
for place in /srv /var/lib /var/log /var/cache /dev/shm; do mount -t tmpfs -o mode=755 none $place; done
chmod 1777 /dev/shm
ip link set lo up
echo booted
sleep infinity & wait
"""


class Server(Host):
    """A server with a sample's files. Subclasses provide the namespaces."""

    timeout = 240

    def install(self, sample: Sample, directory: str) -> None:
        sample.unpack(self.file(directory))
        self.do(f"ip address add {WEBHOOK}/32 dev lo")
        run("gcc", "-shared", "-fPIC", "-o", self.file("/etc/clock.so"), Path(__file__).with_name("clock.c"))
        self.set_clock(max(time.time(), sample.date) + TEN_YEARS)

    def set_clock(self, moment: float) -> None:
        """Sets the wall clock of Holdfast alone."""
        self.ahead: int = round(moment - time.time())

    def holdfast(self, directory: str, arguments: str, **variables: str) -> Answer:
        variables |= {"LD_PRELOAD": "/etc/clock.so", "CLOCK_AHEAD": str(self.ahead)}
        return self.type(f"env -C {directory} {shlex.join(map('='.join, variables.items()))} holdfast {arguments}")


class PlainServer(Server):
    """It has this machine's programs, but none of its data, and no network."""

    def __init__(self, directory: Path, binaries: Path) -> None:
        self.label = directory.name
        directory.mkdir()
        command = ["unshare", "--mount", "--net", "--ipc", "--pid", "--mount-proc", "--kill-child", "bash", "-ec", BOOT, binaries]
        self.program: Program = Program(command, directory / "boot.log", directory, is_read=True)
        if not (output := self.program.process.stdout) or output.readline() != "booted\n":
            raise Failure(f"{self.label} did not start:\n{self.program.last_words()}")
        self.pid: int = children(self.program.process.pid)[0]

    def file(self, path: str) -> Path:
        return Path(f"/proc/{self.pid}/root{path}")

    def shell(self, command: str) -> list[str]:
        return ["nsenter", f"--target={self.pid}", "--mount", "--net", "--ipc", "--pid", "env", "--ignore-environment", "--chdir=/",
                "PATH=/run/holdfast-programs:/usr/sbin:/usr/bin", "HOME=/srv", "LANG=C.UTF-8", "bash", "-eo", "pipefail", "-c", command]


class DockerServer(Server):
    def __init__(self, engine: Engine) -> None:
        self.engine, self.label = engine, engine.directory.name

    def file(self, path: str) -> Path:
        return self.engine.file(path)

    def shell(self, command: str) -> list[str]:
        return self.engine.command("bash", "-eo", "pipefail", "-c", command)


class SampleServers(Servers):
    """What a scenario is given."""

    def __init__(self, binaries: str, directory: Path) -> None:
        super().__init__(binaries, directory)
        self.diary: Diary = Diary(directory / "commands.log")
        self.count: int = 0

    @contextmanager
    def open(self, sample: Sample, directory: str, has_docker: bool = False) -> Iterator[Server]:
        """Starts a blank server, and unpacks the sample into that directory."""
        self.count += 1
        name: str = f"server-{self.count}"
        server = DockerServer(self.add(name)) if has_docker else PlainServer(self.directory / name, self.binaries)
        server.diary = self.diary
        server.install(sample, directory)
        yield server
        (server.engine if isinstance(server, DockerServer) else server.program).kill()
