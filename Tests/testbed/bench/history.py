"""A new server, without any cache, lists and restores a long history of dumps and files from distant storage."""

import argparse
import base64
import hashlib
import json
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

from testbed.bench.kinds import KINDS
from testbed.bench.one_server import AGENT, PRIVATE, Server
from testbed.bench.restore import positive
from testbed.services.restic import encode, seal
from testbed.services.storage import wait_for_port
from testbed.support.programs import Failure, Program

LATENCY: float = 0.025
REPOSITORY: Path = Path("/var/backups/shop")
FORGET: str = "rm -rf .holdfast .cache"


def add_command(commands: Any) -> None:
    one = commands.add_parser("history", help="a new server lists and restores a long history of backups")
    one.add_argument("--days", type=positive, default=365, metavar="N", help="compared with a tenth of that")
    one.add_argument("--runs", type=positive, default=3)
    one.set_defaults(measure=measure)


def ages(days: int) -> list[timedelta]:
    """Those that init's retention could keep. It deletes the surplus itself."""
    minutes: set[int] = {*range(10, 1500, 10), *range(60, 8 * 1440, 60), *range(1440, days * 1440 + 1, 1440)}
    return [timedelta(minutes=one) for one in sorted(minutes) if one <= days * 1440]


def backdate(server: Server, days: int) -> None:
    """Repeats the first backup of each set at earlier times."""
    def restic(*words: str) -> Any:
        return json.loads(subprocess.check_output(["restic", "-q", "--no-cache", "-r", REPOSITORY, "-p", server.directory / "shop.password", *words]))

    master: Any = restic("cat", "masterkey")
    key: bytes = b"".join(base64.b64decode(one) for one in (master["encrypt"], master["mac"]["k"], master["mac"]["r"]))
    for snapshot in restic("snapshots", "--json"):
        for age in ages(days):
            tags: dict[str, str] = dict(tag.partition("=")[::2] for tag in snapshot["tags"] if not tag.startswith("sequence="))
            for name in tags.keys() & {"start", "end"}:
                tags[name] = (datetime.fromisoformat(tags[name].rstrip("Z")) - age).isoformat(timespec="milliseconds") + "Z"
            tags["backup"] = f"{tags['holdfast-set']}-{tags['start'].replace('-', '').replace(':', '')}"
            earlier: dict[str, object] = {name: snapshot[name] for name in ("tree", "paths", "hostname")}
            earlier |= {"time": tags["start"], "tags": [f"{name}={value}" if value else name for name, value in tags.items()]}
            sealed: bytes = seal(encode(earlier), key)
            (REPOSITORY / "snapshots" / hashlib.sha256(sealed).hexdigest()).write_bytes(sealed)


def delay(listener: socket.socket, port: int) -> None:
    """Passes connections on to that port, and holds back each request."""
    def pass_on(source: socket.socket, target: socket.socket, seconds: float) -> None:
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with suppress(OSError):
            while data := source.recv(1 << 20):
                time.sleep(seconds)
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)

    while True:
        near, far = listener.accept()[0], socket.create_connection(("127.0.0.1", port))
        for ends in (near, far, LATENCY), (far, near, 0):
            threading.Thread(target=pass_on, args=ends, daemon=True).start()


def sample(server: Server) -> dict[str, float]:
    server.run(FORGET)
    listing: float = server.run("holdfast recovery-points shop.yaml")["seconds"]
    server.run(FORGET)
    begin: float = time.monotonic()
    with subprocess.Popen(["holdfast", "run", "shop.yaml", "restore", "--accept-loss", "1d"], cwd=server.directory, env=server.environment,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as restore:
        lines: list[tuple[float, str]] = [(time.monotonic() - begin, line) for line in restore.stdout or []]
    if restore.returncode:
        raise Failure("the restore failed:\n" + "".join(line for _, line in lines))
    start: float = next(seconds for seconds, line in lines if line.startswith("shop-1 "))
    server.run(f"for set in main files; do holdfast agent backup discard $set --delete-kept {AGENT}; done")
    return {"recovery-points": listing, "a restore starts": start, "it ends": lines[-1][0]}


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    results: dict[str, Any] = {}
    for days in max(chosen.days // 10, 1), chosen.days:
        with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
            arguments: list[str] = [directory, str(Path(chosen.binaries).resolve()), str(days), str(chosen.runs)]
            done = subprocess.run([*PRIVATE, sys.executable, "-Bm", __name__, *arguments], stdout=subprocess.PIPE, check=False)
        if done.returncode:
            raise Failure(f"{days} days could not be measured")
        results[str(days)] = json.loads(done.stdout)
    return {"days": results}, report


def report(facts: dict[str, Any]) -> None:
    for days, result in facts["days"].items():
        times: str = ", ".join(f"{name} {seconds:.1f} s" for name, seconds in result["seconds"].items())
        print(f"{days} days, {result['snapshots']} snapshots: {times}")


def main() -> None:
    directory, binaries, days, runs = sys.argv[1:]
    server: Server = Server(KINDS["pg_dump"], Path(directory), binaries, 1)
    server.run(f"""{server.kind.create}
        mkdir uploads; seq 1000 >uploads/first
        holdfast init --repository {REPOSITORY} --allow-local --application shop --backup-only --dumps --files uploads""")
    backdate(server, int(days))
    server.run(f"for set in main files; do holdfast agent backup expire $set {AGENT}; done")
    Program(["rclone", "serve", "restic", "--config=", "--addr=127.0.0.1:8001", REPOSITORY], server.directory / "storage.log", "/")
    wait_for_port("127.0.0.1", 8001)
    threading.Thread(target=delay, args=(socket.create_server(("127.0.0.1", 8000), backlog=256), 8001), daemon=True).start()
    server.run(f"sed -i 's,{REPOSITORY},rest:http://127.0.0.1:8000/,' shop.commands.yaml")
    samples: list[dict[str, float]] = [sample(server) for _ in range(int(runs))]
    seconds: dict[str, float] = {name: round(statistics.median(one[name] for one in samples), 1) for name in samples[0]}
    print(json.dumps({"snapshots": len(list((REPOSITORY / "snapshots").iterdir())), "seconds": seconds}))


if __name__ == "__main__":
    main()
