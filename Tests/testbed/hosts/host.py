"""The interface of every host: files, and a root shell. Services are set up through it, so each is written once."""

import subprocess
import time
from abc import ABC, abstractmethod
from pathlib import Path

from testbed.hosts.regions import Region
from testbed.support.answer import DONE, Answer
from testbed.support.programs import DEADLINE, Failure, run

PROGRAMS = ("holdfast", "holdfast-agent", "holdfast-controller")


class Diary:
    """Commands with their output, except those that poll, and other events: for whoever investigates a failure."""

    def __init__(self, path: Path) -> None:
        self.path, self.file, self.began = path, path.open("w", buffering=1), time.monotonic()

    def note(self, *lines: str) -> None:
        text = "\n".join(line for line in lines if line).strip().replace("\n", "\n        ")
        self.file.write(f"{time.monotonic() - self.began:6.1f}  {text}\n")


class Host(ABC):
    label: str
    diary: Diary | None = None
    #: In seconds, for one shell command.
    timeout = DEADLINE
    has_systemd = False

    # Files

    @abstractmethod
    def file(self, path: str) -> Path:
        """Where this process finds the host's file with that absolute path."""

    def stored(self, path: str) -> Path:
        """The same, also while the host has no power."""
        return self.file(path)

    def read(self, path: str) -> str:
        return self.file(path).read_text(errors="replace")

    def write(self, path: str, text: str, mode: int | None = None) -> None:
        file = self.file(path)
        file.parent.mkdir(parents=True, exist_ok=True)
        # From here, an absolute link would lead to a file of the real machine.
        if file.is_symlink() and file.readlink().is_absolute():
            file.unlink()
        file.write_bytes(text.encode())
        if mode is not None:
            file.chmod(mode)

    def append(self, path: str, text: str) -> None:
        self.write(path, self.read(path) + text)

    # Commands

    @abstractmethod
    def shell(self, command: str) -> list[str]:
        """The command line that runs a shell command there, as root."""

    def type(self, command: str, text: str = "", is_noted: bool = True) -> Answer:
        """Runs a shell command; `text` is its input."""
        try:
            done = subprocess.run(self.shell(command), input=text, capture_output=True, check=False, encoding="utf-8", errors="replace",
                                  timeout=self.timeout)
        except subprocess.TimeoutExpired as late:
            raise Failure(f"`{command}` on {self.label} does not end:\n{(late.stdout or b'').decode(errors='replace')}") from late
        if is_noted and self.diary:
            self.diary.note(f"{self.label}$ {command}", done.stdout, done.stderr, f"[{done.returncode}]" if done.returncode else "")
        return Answer(command, done.returncode, done.stdout, done.stderr)

    def do(self, command: str, text: str = "") -> str:
        """The same for a command that must succeed; returns its output."""
        return self.type(command, text).must_be(DONE).text


class RegionHost(Host):
    """Isolates only the network, which is its region's; it shares this machine's files and processes."""

    def __init__(self, region: Region) -> None:
        self.region, self.label = region, region.name

    def file(self, path: str) -> Path:
        return Path(path)

    def shell(self, command: str) -> list[str]:
        return ["nsenter", f"--net={self.region.network}", "sh", "-c", command]


def overlay(lower: str | Path, own: Path, place: str | Path) -> None:
    """Mounts a writable copy of `lower` at `place`; the changes are stored in `own`."""
    for folder in own / "upper", own / "work", Path(place):
        folder.mkdir(parents=True, exist_ok=True)
    run("mount", "-t", "overlay", "-o", f"lowerdir={lower},upperdir={own}/upper,workdir={own}/work", "overlay", place)
