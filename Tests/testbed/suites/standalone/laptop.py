"""One machine with `holdfast` and an ordinary user. It has neither of the daemons, and no network but loopback."""

import os
import pty
import select
import shutil
import subprocess
from pathlib import Path

from testbed.hosts.host import Diary, Host, overlay
from testbed.suites.standalone.printed import standalone_defects
from testbed.support.answer import Answer
from testbed.support.claims import wait_for
from testbed.support.programs import DEADLINE, Failure, Program, run

USER = "oncall"


class Laptop(Host):
    label = "laptop"

    def __init__(self, binaries: str, directory: Path) -> None:
        self.binaries, self.directory, self.home = Path(binaries), directory, directory / USER
        self.diary = Diary(directory / "diary.log")
        #: Who types the commands.
        self.user = USER
        directory.chmod(0o755)
        run("ip", "link", "set", "lo", "up")
        overlay("/etc", directory / "etc", "/etc")
        self.file("/etc/resolv.conf").unlink(missing_ok=True)
        self.file("/etc/resolv.conf").write_text("nameserver 127.0.0.1\n")
        self.add_user(USER)
        (directory / "bin").mkdir()
        (directory / "bin/holdfast").touch()
        run("mount", "--bind", self.binaries / "holdfast", directory / "bin/holdfast")

    def add_user(self, name: str) -> None:
        run("useradd", "--no-log-init", "--create-home", "--home-dir", self.directory / name, "--shell", "/bin/sh", name)

    def type(self, command: str, text: str = "", is_noted: bool = True) -> Answer:
        """Also fails if Holdfast prints a command that would not work when pasted."""
        answer: Answer = super().type(command, text, is_noted)
        output: str = answer.error if "--output json" in command else answer.text + answer.error
        if defects := list(standalone_defects(command, output, self.binaries)):
            raise Failure(f"`{command}` prints commands that do not work: {'; '.join(defects)}")
        return answer

    def conclude(self) -> None:
        Program.end_all()

    def file(self, path: str) -> Path:
        """A relative path starts in the user's home, as commands do."""
        return self.home / path

    def lines(self, path: str) -> list[str]:
        return self.read(path).splitlines() if self.file(path).exists() else []

    def preload(self, name: str) -> str:
        """Compiles a C file of this folder, and returns the assignment that loads it into a command."""
        run("gcc", "-shared", "-fPIC", "-o", self.file(f"{name}.so"), Path(__file__).with_name(f"{name}.c"))
        return f"LD_PRELOAD={self.file(name)}.so"

    def forget(self, *files: str) -> None:
        """Removes the journal, the note of the last move, and these files."""
        for place in ".holdfast", ".local/state/holdfast":
            shutil.rmtree(self.home / place, ignore_errors=True)
        for name in files:
            self.file(name).unlink(missing_ok=True)

    def shell(self, command: str) -> list[str]:
        variables = {"HOME": self.home, "PATH": f"{self.directory}/bin:/usr/sbin:/usr/bin", "TERM": "xterm", "NO_COLOR": 1,
                     "LANG": "C.UTF-8", "LD_LIBRARY_PATH": os.environ.get("LD_LIBRARY_PATH", "")}
        return ["setpriv", f"--reuid={self.user}", f"--regid={self.user}", "--clear-groups", "env", "-i", f"--chdir={self.home}",
                *(f"{name}={value}" for name, value in variables.items()), "sh", "-c", command]


class Terminal:
    """A command in a pseudo-terminal."""

    def __init__(self, laptop: Laptop, command: str) -> None:
        self.command, self.screen, self.seen = command, "", 0
        self.keyboard, far = pty.openpty()
        self.process = subprocess.Popen(["setsid", "--ctty", *laptop.shell(f"exec {command}")], stdin=far, stdout=far, stderr=far)

    def refresh(self) -> str:
        while select.select([self.keyboard], [], [], 0)[0]:
            self.screen += os.read(self.keyboard, 65536).decode(errors="replace")
        return self.screen

    def answer(self, prompt: str, keys: str) -> None:
        wait_for(f"the prompt {prompt!r}", lambda: prompt in self.refresh()[self.seen:] or self.process.poll() is not None)
        if prompt not in self.refresh()[self.seen:]:
            raise Failure(f"`{self.command}` has ended without {prompt!r}:\n{self.screen}")
        self.seen = self.screen.index(prompt, self.seen) + len(prompt)
        os.write(self.keyboard, keys.encode())

    def end(self) -> Answer:
        wait_for(f"the end of `{self.command}`", lambda: self.refresh() and self.process.poll() is not None)
        return Answer(self.command, self.process.wait(DEADLINE), self.refresh(), "")
