"""One database is dumped into an empty restic repository: by Holdfast, and by a hand-typed pipeline."""

import argparse
import os
import shutil
import statistics
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from testbed.bench.restore import MB_PER_SCALE, SMALLER, Site, positive, prepared
from testbed.support.programs import Failure

RESOURCES = """
databases:
  main:
    dsn_file: dsn
    server: {application: shop, data: source, programs: PROGRAMS, start: [/bin/false], stop: [/bin/false]}
backups:
  main:
    restic: {repository: DIRECTORY/restic/repo, password_file: password, environment: {RESTIC_CACHE_DIR: DIRECTORY/restic/cache}}
    restore: {replaces: main, programs: PROGRAMS, database: shop}
    take: {every: 1d}
"""

# The discarded dump warms the page cache, or the first contender would pay for that.
SET_UP = """
umask 077
echo bench >password
echo "host=$PWD user=postgres dbname=postgres" >dsn
initdb --no-sync source
pg_ctl -D source -l source.log -o "$LOCAL -c fsync=off -c autovacuum=off" start
createdb shop
pgbench --initialize --quiet --scale=$SCALE shop
psql -Xc CHECKPOINT
pg_dump shop >/dev/null
"""

RESTIC = "restic --quiet --repo=restic/repo --cache-dir=restic/cache --password-file=password"
PIPELINE = "pg_dump | restic backup --stdin"
#: In Holdfast's format: uncompressed, because restic compresses faster.
BY_HAND = f"bash -o pipefail -c 'pg_dump --format=custom --compress=0 shop | {RESTIC} backup --stdin'"


def add_command(commands: Any) -> None:
    one = commands.add_parser("take", help="a database is dumped into an empty restic repository")
    one.add_argument("--size", type=positive, default=5000, metavar="MB", help="database size")
    one.add_argument("--runs", type=positive, default=3)
    one.set_defaults(measure=measure)


@contextmanager
def timed(site: Site, samples: list[float]) -> Iterator[None]:
    """Provides an empty repository, and adds the seconds that the block takes to the samples."""
    site.shell("cp -a empty restic")
    os.sync()
    begin = time.monotonic()
    yield
    samples.append(round(time.monotonic() - begin, 2))
    shutil.rmtree(site.directory / "restic")


def compare(binaries: str, megabytes: int, runs: int) -> dict[str, Any]:
    """The contenders take turns, so that a change in the machine's load affects both."""
    samples: dict[str, list[float]] = {"Holdfast": [], PIPELINE: []}
    peaks = []
    with prepared(binaries, megabytes, SET_UP, RESOURCES) as site:
        # Only once, because each init chooses other chunk boundaries and another cost for the key.
        site.shell(f"{RESTIC} init; mv restic empty")
        for _ in range(runs):
            with timed(site, samples["Holdfast"]):
                peaks.append(site.agent("take", "main"))
            with timed(site, samples[PIPELINE]):
                site.shell(BY_HAND)
            print(f"{megabytes} MB: {samples}", file=sys.stderr, flush=True)
    medians = {name: statistics.median(times) for name, times in samples.items()}
    ratio = medians["Holdfast"] / medians[PIPELINE]
    return {"size_mb": megabytes, "seconds": medians, "runs": samples, "ratio": round(ratio, 2), "peak_mb": round(max(peaks), 1)}


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    if not shutil.which("restic"):
        raise Failure("there is no restic: apt install restic")
    facts = compare(chosen.binaries, chosen.size, chosen.runs)
    smaller = compare(chosen.binaries, max(chosen.size // SMALLER, round(MB_PER_SCALE)), runs=1)
    return facts | {"smaller_size_mb": smaller["size_mb"], "smaller_peak_mb": smaller["peak_mb"]}, report


def report(facts: dict[str, Any]) -> None:
    print(f"\n{facts['size_mb']} MB into an empty repository, median seconds")
    for name, seconds in facts["seconds"].items():
        print(f"  {name:<32}{seconds:8.2f}")
    print(f"  Holdfast takes {facts['ratio']:.2f} times as long as the pipeline. The agent's peak memory is "
          f"{facts['peak_mb']} MB, and {facts['smaller_peak_mb']} MB for {facts['smaller_size_mb']} MB")
