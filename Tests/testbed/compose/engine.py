"""A server with a private Docker engine and Compose.

It has its own mount and PID namespaces, with its own /etc, /run, /srv, /var/cache and /var/lib. The socket, the data root and a
project therefore have their usual paths on every server. All other paths are shared with the test.
No cgroup is created, so resource limits and `docker pause` do not work.
"""

import json
import os
import signal
import subprocess
from pathlib import Path

from testbed.compose import images
from testbed.support.claims import wait_for
from testbed.support.programs import Failure, Program, children

PACKAGES = images.INSTALLED / "engine"
COMPOSE = images.INSTALLED / "compose/bin/docker-compose"
#: In seconds. A command that takes longer hangs.
LONGEST = 600


class Engine:
    def __init__(self, directory: Path, network: Path | str | None = None, binaries: Path | None = None) -> None:
        """`network` is the file of a network namespace, by default the current one. Two engines cannot share one."""
        self.directory, self.network = directory, network
        self.program: Program | None = None
        #: Docker's daemon.json, from the next start on.
        self.settings: dict[str, object] = {"containerd": "/run/containerd/containerd.sock"}
        folders = [binaries, directory / "bin", PACKAGES / "usr/bin", PACKAGES / "usr/sbin", "/usr/sbin:/usr/bin:/sbin:/bin"]
        #: The whole environment of the server's commands. It is valid only in the server's namespaces.
        self.environment: dict[str, str] = {
            "PATH": ":".join(str(folder) for folder in folders if folder),
            "HOME": str(directory / "home"),
            "LANG": "C.UTF-8",
            "DOCKER_HOST": "unix:///run/docker.sock",
            "DOCKER_CONFIG": str(directory / "client"),
            # There is no buildx.
            "DOCKER_BUILDKIT": "0",
            "AWS_EC2_METADATA_DISABLED": "true",
        }

    def start(self) -> None:
        """Boots the server, and waits for the engine. The server ends with the calling thread."""
        self.directory.mkdir(parents=True, exist_ok=True)
        mounted = self.directory / "mounted"
        mounted.unlink(missing_ok=True)
        command = ["unshare", "--mount", "--ipc", "--uts", "--pid", "--mount-proc", "--kill-child", *self._env("/"),
                   "bash", Path(__file__).with_name("boot.sh"), self.directory, PACKAGES, COMPOSE, json.dumps(self.settings)]
        program = self.program = Program(command, self.directory / f"{self.directory.name}.log", "/", self.network)

        def answers() -> bool:
            if not program.is_running:
                raise Failure(f"the engine of {self.directory.name} did not start:\n{program.last_words()}")
            # Until then, the socket's path could be that of the host's own engine.
            return mounted.exists() and self.attempt("docker", "version").returncode == 0

        wait_for(f"the engine of {self.directory.name}", answers)

    def kill(self) -> None:
        """Kills all of the server's processes. Its files and its network namespace, with any firewall rules, remain."""
        if not self.program:
            return
        self.program.may_end = True
        if self.program.is_running:
            # The first process is reaped only after all others have ended.
            os.kill(self.pid, signal.SIGKILL)
            self.program.process.wait()
        self.program.kill()
        self.program = None

    def reboot(self) -> None:
        self.kill()
        self.start()

    @property
    def pid(self) -> int:
        """The server's first process, as the test sees it."""
        if (program := self.program) and (found := children(program.process.pid)):
            return found[0]
        raise Failure(f"{self.directory.name} is not running")

    def file(self, path: Path | str) -> Path:
        """Where the test finds a file of the running server. Absolute symbolic links in it lead out of the server."""
        return Path(f"/proc/{self.pid}/root") / Path(path).relative_to("/")

    def command(self, *words: Path | str, directory: Path | str = "/") -> list[str]:
        """The command line that runs a program on the server, as root. Ending that process sends SIGKILL to the program."""
        return ["nsenter", f"--target={self.pid}", "--mount", "--ipc", "--uts", "--pid", "--net",
                "setpriv", "--pdeathsig", "KILL", *self._env(directory), *map(str, words)]

    def attempt(self, *words: Path | str, directory: Path | str = "/", input: str = "") -> subprocess.CompletedProcess[str]:
        """Runs a command that may fail."""
        try:
            return subprocess.run(self.command(*words, directory=directory), input=input, capture_output=True, text=True,
                                  timeout=LONGEST, check=False)
        except subprocess.TimeoutExpired:
            raise Failure(f"{' '.join(map(str, words))} takes longer than {LONGEST} s") from None

    def run(self, *words: Path | str, directory: Path | str = "/", input: str = "") -> str:
        """Runs a command that must succeed, and returns its output."""
        done = self.attempt(*words, directory=directory, input=input)
        if done.returncode != 0:
            raise Failure(f"{' '.join(map(str, words))} failed on {self.directory.name}:\n{done.stdout}{done.stderr}")
        return done.stdout

    def load(self, *names: str) -> None:
        """Loads those of the testbed's images that the engine lacks, in place of a pull."""
        present = self.run("docker", "images", "--format", "{{.Repository}}:{{.Tag}}").split()
        for name in names:
            if name not in present:
                self.run("docker", "load", "--quiet", "--input", images.archive(name))

    def _env(self, directory: Path | str) -> list[str]:
        return ["env", "--ignore-environment", f"--chdir={directory}", *map("=".join, self.environment.items())]
