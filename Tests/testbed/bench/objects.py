"""Restores a bucket's lost objects with Holdfast, threaded boto3 and a shell loop, against the same server."""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from testbed.paths import BUILD
from testbed.support.programs import Failure

HERE = Path(__file__).parent
#: Where deploy/dev/install puts boto3.
PYTHON = BUILD / "python/bin/python3"
PORT = 9017
KEYS = {"AWS_ACCESS_KEY_ID": "bench", "AWS_SECRET_ACCESS_KEY": "bench", "AWS_DEFAULT_REGION": "us-east-1",
        "AWS_EC2_METADATA_DISABLED": "true"}
#: A loop over all of them would take hours.
SAMPLE = 20
LOOP = """
for index in $(seq 0 $(($1 - 1))); do
    key=$(printf 'img/%08d.jpg' "$index")
    if [ $((index % 2)) = 0 ]; then
        aws --endpoint-url "$2" s3api delete-object --bucket b --key "$key" --version-id "$(printf 'd%031x' "$index")"
    else
        aws --endpoint-url "$2" s3api copy-object --bucket b --key "$key" \
            --copy-source "b/$key?versionId=$(printf 'a%031x' "$index")"
    fi
done
"""


def add_command(commands: Any) -> None:
    one = commands.add_parser("s3", help="restore of deleted or overwritten objects in a bucket")
    one.add_argument("--objects", type=int, nargs="+", default=[1000, 10_000], metavar="N", help="number of lost objects")
    one.add_argument("--listed", type=int, default=1_000_000, metavar="N",
                     help="number of objects in the bucket when memory is measured")
    one.add_argument("--answers-after", type=int, default=20, metavar="MS", help="latency of each request to the bucket")
    one.set_defaults(measure=measure)


@contextmanager
def bucket(keys: int, lost: int, milliseconds: int) -> Iterator[str]:
    command = [sys.executable, "-B", HERE / "bucket.py", PORT, keys, lost, milliseconds]
    with subprocess.Popen(list(map(str, command)), stdout=subprocess.PIPE) as server:
        try:
            assert server.stdout is not None
            if not server.stdout.readline():
                raise Failure("bucket.py has not started")
            yield f"http://127.0.0.1:{PORT}"
        finally:
            server.kill()


def run(command: list[Any], keys: int, lost: int, milliseconds: int, left: int = 0) -> dict[str, float]:
    """Measures a restore program: wall-clock seconds, CPU seconds, and peak memory in MB."""
    with bucket(keys, lost, milliseconds) as place:
        words = [str(word).replace("PLACE", place) for word in command]
        begin = time.monotonic()
        process = subprocess.Popen(words, stdout=subprocess.DEVNULL, env=os.environ | KEYS)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        seconds = time.monotonic() - begin
        with urllib.request.urlopen(f"{place}/left") as answer:
            found = int(answer.read())
        if process.returncode or found != left:
            raise Failure(f"{words[0]} ended with {process.returncode}, and {found} objects are still lost")
    return {"seconds": round(seconds, 2), "processor_seconds": round(usage.ru_utime + usage.ru_stime, 2),
            "most_mb": round(usage.ru_maxrss / 1024, 1)}


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    if not shutil.which("aws"):
        raise Failure("there is no aws: apt install awscli")
    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory) / "agent.yaml"
        file.write_text(SETTINGS.replace("DIRECTORY", directory))
        own = [Path(chosen.binaries) / "holdfast-agent", "service", "restore", "assets", "--config", file]
        pause = chosen.answers_after
        found = {}
        for lost in chosen.objects:
            part = min(SAMPLE, lost)
            loop = run(["bash", "-c", LOOP, "loop", part, "PLACE"], lost, lost, pause, lost - part)
            found[str(lost)] = {
                "Holdfast": run(own, lost, lost, pause),
                "boto3, 16 threads": run([PYTHON, "-B", HERE / "by_boto3.py", "PLACE"], lost, lost, pause),
                f"a loop over aws s3api, from {part} of them":
                    loop | {"seconds": round(loop["seconds"] * lost / part, 1),
                            "processor_seconds": round(loop["processor_seconds"] * lost / part, 1)},
            }
            print(f"{lost}: {found[str(lost)]}", file=sys.stderr, flush=True)
        memory = {str(keys): run(own, keys, 1000, 0) for keys in (10_000, 100_000, 1_000_000) if keys <= chosen.listed}
    return {"answers_after_ms": pause, "restored": found, "listed": memory}, report


SETTINGS = """
cluster: bench
id: bench
region: us-east-1
controllers: ["127.0.0.1:1"]
tls: {certificate: none.crt, key: none.key, trust: none.crt}
state_dir: DIRECTORY
runtime_dir: DIRECTORY
fences:
  shop: {kind: command, close: ["true"], open: ["true"], hard_stop: {command: ["true"]}, fence_timeout: 7s}
services:
  assets: {s3: {bucket: b, region: us-east-1, endpoint: "http://127.0.0.1:9017"}}
"""


def report(facts: dict[str, Any]) -> None:
    print(f"\neach request is answered after {facts['answers_after_ms']} ms\n"
          f"  {'':<44}{'seconds':>10}{'processor':>12}{'memory':>12}{'times':>8}")
    for lost, found in facts["restored"].items():
        print(f"  {lost} lost objects")
        own = found["Holdfast"]["seconds"]
        for name, one in found.items():
            print(row(name, one) + f"{one['seconds'] / own:8.1f}")
    print("  1000 lost objects, answered at once, in a bucket of")
    for keys, one in facts["listed"].items():
        print(row(keys, one))


def row(name: str, one: dict[str, float]) -> str:
    return f"    {name:<42}{one['seconds']:10.2f}{one['processor_seconds']:10.1f} s{one['most_mb']:9.1f} MB"
