"""A separate checkout of the commit under test, so that edits during a run cannot change what a result stands for."""

import fcntl
import os
import shlex
import signal
import subprocess
import time
from contextlib import suppress
from pathlib import Path
from typing import TextIO

from prove.repository import ROOT, UsageError, git
from prove.table import Paths

WORKSPACE: Path = ROOT / ".build-prove"
CHECKOUT: Path = WORKSPACE / "checkout"
BINARIES: Path = WORKSPACE / "binaries"
#: The parts that were selected for a run, and have not passed since.
PENDING: Path = WORKSPACE / "pending"
#: How long an interrupted suite may take to remove its clusters.
GRACE_SECONDS: int = 30


class Job:
    """Shell commands that run in the checkout, in a process group of their own. All run, even if one fails."""

    def __init__(self, name: str, commands: list[str]) -> None:
        self.log: Path = WORKSPACE / "logs" / f"{name}.log"
        self.began: float = time.monotonic()
        script = 'status=0; for command; do echo "+ $command"; bash -eo pipefail -c "$command" || status=1; done; exit $status'
        with self.log.open("w") as log:
            self.process: subprocess.Popen[bytes] = subprocess.Popen(
                ["bash", "-c", script, name, *commands], cwd=CHECKOUT, env=os.environ | {"binaries": str(BINARIES)},
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0, close_fds=False)

    @property
    def seconds(self) -> int:
        return round(time.monotonic() - self.began)

    @property
    def output(self) -> str:
        return self.log.read_text(errors="replace")

    def stop(self) -> None:
        """As Ctrl-C does, after which every suite removes its clusters."""
        deadline = time.monotonic() + GRACE_SECONDS
        with suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGINT)
            while time.monotonic() < deadline:
                self.process.poll()
                os.killpg(self.process.pid, 0)
                time.sleep(0.1)
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


class SetupError(Exception):
    """An installation or the build failed."""


def lock() -> TextIO:
    """Reserves the workspace until the returned file is closed."""
    (WORKSPACE / "logs").mkdir(parents=True, exist_ok=True)
    file = (WORKSPACE / "lock").open("w")
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError as error:
        raise UsageError(f"another run is using {WORKSPACE}: wait for it, or use a second clone") from error
    # Jobs inherit it, so that it also holds while those of a killed run are left.
    os.set_inheritable(file.fileno(), True)
    return file


def check_out(commit: str) -> None:
    """Keeps the ignored files, so that builds are incremental."""
    git("init", "--quiet", str(CHECKOUT))
    git("fetch", "--quiet", "--update-shallow", str(ROOT), "HEAD", directory=CHECKOUT)
    git("checkout", "--quiet", "--force", "--detach", commit, directory=CHECKOUT)
    git("clean", "--quiet", "--force", "-d", directory=CHECKOUT)


def set_up(name: str, command: str) -> None:
    job = Job(name, [command])
    try:
        if job.process.wait() != 0:
            raise SetupError("\n    ".join([f"the {name} failed; see {job.log}", *job.output.splitlines()[-20:]]))
    finally:
        job.stop()


def install(groups: list[str]) -> None:
    """Runs before the parts, which would compete for the lock of apt."""
    if groups:
        print("installing missing tools")
        set_up("installation", shlex.join(["deploy/dev/install", *groups]))


def build_binaries(inputs: Paths) -> None:
    """Builds the programs of the packages, unless they were built from the same files."""
    entries = git("ls-tree", "-rz", "HEAD", directory=CHECKOUT).split("\0")
    sources = "\n".join(entry for entry in entries if inputs.among([entry.partition("\t")[2]]))
    stamp = BINARIES / "sources"
    if stamp.exists() and stamp.read_text() == sources:
        return
    stamp.unlink(missing_ok=True)
    print("building the release binaries")
    set_up("build", 'rm -rf .build/packages; deploy/package --fast; install -D -t "$binaries" .build/release/holdfast{,-agent,-controller}')
    stamp.write_text(sources)
