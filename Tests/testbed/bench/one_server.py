"""What the operator of a server that `holdfast init` has set up waits for, beside the same work by hand."""

import json
import os
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

from testbed.bench.kinds import KINDS, RESTIC, Kind
from testbed.hosts.host import overlay
from testbed.support.programs import Failure

PRIVATE: list[str] = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
INIT: str = "holdfast init --repository /var/backups/shop --allow-local --application shop --backup-only"
AGENT: str = "--config .holdfast/shop/agents/home/agent.json"
#: Commands that only read. The first two end with 1, because no timer runs here.
READING: tuple[str, ...] = ("status || [ $? = 1 ]", "ready || [ $? = 1 ]", "recovery-points", "executions", "report shop-1", "drill list",
                            "map", "plan lint shop.yaml", "expire --dry-run")


class Server:
    """This process has its own mounts, network and process IDs, so the servers end with it."""

    def __init__(self, kind: Kind, directory: Path, binaries: str, megabytes: int) -> None:
        self.directory: Path = directory
        self.kind: Kind = kind
        self.environment: dict[str, str] = {
            "PATH": f"{binaries}:/usr/sbin:/usr/bin", "HOME": str(directory), "LANG": "C.UTF-8", "SIZE": str(megabytes)}
        directory.chmod(0o755)
        overlay("/etc", directory / "etc", "/etc")
        self.run("""
            ip link set lo up; mount -t tmpfs -o mode=755 tmpfs /run
            for place in /etc/postgresql /var/lib/postgresql /var/log/postgresql /var/lib/mysql /var/backups /srv; do
                mkdir -p $place disk$place; mount --bind disk$place $place
            done""")

    def run(self, script: str) -> dict[str, float]:
        """Its seconds, the CPU seconds of the whole machine, and the peak memory of any process of Holdfast in MB."""
        os.sync()
        peaks, ended = [0.0], threading.Event()

        def watch() -> None:
            while not ended.wait(0.25):
                peaks.append(holdfast_memory())

        threading.Thread(target=watch, daemon=True).start()
        with tempfile.TemporaryFile() as output:
            begin, busy = time.monotonic(), busy_seconds()
            code = subprocess.call(["bash", "-euo", "pipefail", "-c", self.kind.functions + script], cwd=self.directory,
                                   env=self.environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
            seconds = time.monotonic() - begin
            ended.set()
            if code:
                output.seek(0)
                raise Failure(f"`{script.strip()[:60]}` ended with {code}: {output.read().decode()[-1500:]}")
        return {"seconds": round(seconds, 2), "cpu": round(busy_seconds() - busy, 2), "mb": round(max(peaks))}


class Stopwatch:
    """The samples of each kind of work."""

    def __init__(self, server: Server) -> None:
        self.server: Server = server
        self.samples: dict[str, dict[str, list[float]]] = {}

    def time(self, work: str, script: str, column: str = "seconds") -> None:
        result = self.server.run(script)
        row = self.samples.setdefault(work, {})
        row.setdefault(column, []).append(result["seconds"])
        if column == "seconds":
            row.setdefault("mb", []).append(result["mb"])
        print(f"{work}, {column}: {result['seconds']}", file=sys.stderr, flush=True)

    def rows(self) -> list[dict[str, Any]]:
        return [{"work": work} | {column: round((max if column == "mb" else statistics.median)(values), 2) for column, values in row.items()}
                for work, row in self.samples.items()]


def one_round(watch: Stopwatch) -> None:
    """The contenders take turns, so that a change in the machine's load affects both."""
    server, kind = watch.server, watch.server.kind
    for work, command in {"backup": "backup", "drill": "drill", "restore": "restore --to latest --yes"}.items():
        server.run(kind.write)
        watch.time(work, kind.by_hand[work], "by_hand")
        if work == "restore":
            # The restore by hand has interrupted the server's log.
            server.run(f"{kind.tidy}; holdfast backup")
        server.run(kind.write)
        watch.time(work, f"holdfast {command}")
    watch.time("undo", "holdfast undo --yes")
    watch.time("discard", "holdfast discard --delete-kept --yes")
    server.run("holdfast backup")
    if kind.part:
        watch.time(f"restore {kind.part.split()[0]}", f"holdfast restore {kind.part} --to latest --yes")
        server.run("holdfast discard --delete-kept --yes")


def measure(server: Server, runs: int) -> list[dict[str, Any]]:
    watch = Stopwatch(server)
    server.run(server.kind.create)
    watch.time("init", f"{INIT} {server.kind.options}")
    server.run(f"{RESTIC} init; {server.kind.by_hand['backup']}")
    for _ in range(runs):
        one_round(watch)
    for command in READING:
        server.run(f"holdfast {command}")
        for _ in range(runs):
            watch.time(command.split(" ||")[0].split(" shop")[0], f"holdfast {command}")
    for _ in range(runs):
        watch.time("recovery-points", server.kind.listing, "by_hand")
    return [*watch.rows(), {"work": "CPU time of an hour's protection", "seconds": protection(server)}]


def protection(server: Server) -> float:
    """Added up from one run of each job, at its default interval."""
    has_log = server.kind.options == "--restart"
    backup = server.run("holdfast backup")["cpu"]
    server.run("holdfast schedule run shop.yaml")
    tick = server.run("holdfast schedule run shop.yaml")["cpu"]
    server.run(server.kind.write)
    log = server.run(f"! grep -q log_every shop.commands.yaml || holdfast agent backup take main --log {AGENT}")["cpu"]
    # It runs the check, which also archives PostgreSQL's current WAL segment.
    check = server.run("holdfast recovery-points")["cpu"]
    return round(backup * (1 / 24 if has_log else 6) + tick * 60 + log * 6 + check * 12)


def busy_seconds() -> float:
    user, nice, system = map(int, Path("/proc/stat").read_text().split()[1:4])
    return (user + nice + system) / os.sysconf("SC_CLK_TCK")


def holdfast_memory() -> float:
    peaks = [0.0]
    for file in Path("/proc").glob("[0-9]*/status"):
        with suppress(OSError, IndexError):
            if (status := file.read_text()).startswith("Name:\tholdfast"):
                peaks.append(int(status.split("VmHWM:")[1].split()[0]) / 1024)
    return max(peaks)


def rows(kind: str, binaries: str, megabytes: int, runs: int) -> list[dict[str, Any]]:
    """Measures in namespaces of its own."""
    # /tmp may be in memory.
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
        arguments = [kind, directory, str(Path(binaries).resolve()), str(megabytes), str(runs)]
        done = subprocess.run([*PRIVATE, sys.executable, "-Bm", __name__, *arguments], stdout=subprocess.PIPE, check=False)
    if done.returncode:
        raise Failure(f"{kind} could not be measured")
    found: list[dict[str, Any]] = json.loads(done.stdout)
    return found


def main() -> None:
    kind, directory, binaries, megabytes, runs = sys.argv[1:]
    print(json.dumps(measure(Server(KINDS[kind], Path(directory), binaries, int(megabytes)), int(runs))))


if __name__ == "__main__":
    main()
