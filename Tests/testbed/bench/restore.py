"""One database is restored from a dump and from pgBackRest: by Holdfast, and by hand-typed commands."""

import argparse
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from testbed.support.programs import Failure

#: What one unit of pgbench's scale takes, with its indexes.
MB_PER_SCALE = 15.7
#: Memory is also measured with a database that is this many times smaller.
SMALLER = 10
QUERY = "SELECT count(*) FROM pgbench_branches"

AGENT = """
cluster: bench
id: bench
region: us-east-1
controllers: ["127.0.0.1:1"]
tls: {certificate: none.crt, key: none.key, trust: none.crt}
state_dir: state
runtime_dir: state
"""
RESOURCES = """
backups:
  dump:
    directory: dumps
    restore: {scratch: scratch, programs: PROGRAMS, database: shop}
  pgbackrest:
    pgbackrest: {stanza: main, config: pgbackrest.conf}
    restore: {scratch: scratch, programs: PROGRAMS, database: shop}
"""

# Partitions give parallel jobs something to share. A dump counts once it has not changed for a minute.
BACK_UP = """
mkdir dumps scratch
printf '%s\\n' [global] repo1-path=$PWD/repo lock-path=$PWD/lock log-level-file=off start-fast=y compress-type=lz4 \\
    spool-path=$PWD/spool [main] pg1-path=$PWD/source pg1-socket-path=$PWD >pgbackrest.conf
initdb --no-sync source
pg_ctl -D source -l source.log -o "$LOCAL -c archive_mode=on -c archive_command=true -c fsync=off" start
createdb shop
pgbench --initialize --quiet --scale=$SCALE --partitions=16 shop
pg_ctl -D source -l source.log -o "$LOCAL -c archive_mode=on -c archive_command='$BACKREST archive-push %p'" restart
$BACKREST stanza-create
$BACKREST --process-max=$JOBS backup
pgbench --transactions=1000 shop
pg_dump --format=custom --file=dumps/shop shop
touch -d '2 minutes ago' dumps/shop
pg_ctl -D source stop
rm -r source
"""

#: Like Holdfast, each ends with a running server whose data is durable.
BY_HAND = {
    "dump": {
        "pg_restore -j": """
            initdb manual
            pg_ctl -D manual -l manual.log -o "$LOCAL" start
            pg_restore --create --jobs=$JOBS --dbname=postgres dumps/shop
        """,
        "pg_restore -j, tuned server": """
            initdb --no-sync manual
            pg_ctl -D manual -l manual.log -o "$LOCAL -c fsync=off -c full_page_writes=off -c wal_level=minimal \\
                -c max_wal_senders=0 -c autovacuum=off -c maintenance_work_mem=256MB -c max_wal_size=8GB" start
            pg_restore --create --jobs=$JOBS --dbname=postgres dumps/shop
            pg_ctl -D manual -l manual.log -o "$LOCAL" restart
            sync --file-system manual
        """,
    },
    "pgbackrest": {
        "pgbackrest --process-max": """
            $BACKREST --pg1-path=$PWD/manual --process-max=$JOBS --archive-mode=off restore
            pg_ctl -D manual -l manual.log -o "$LOCAL" start
            while [ "$(psql -XAtc 'SELECT pg_is_in_recovery()')" = t ]; do sleep 0.05; done
        """,
    },
}


def add_command(commands: Any) -> None:
    one = commands.add_parser("restore", help="a database is restored from a dump and from pgBackRest")
    one.add_argument("--size", type=positive, default=5000, metavar="MB", help="database size")
    one.add_argument("--runs", type=positive, default=3)
    one.set_defaults(measure=measure)


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


class Site:
    """A directory with the backups of one database."""

    def __init__(self, directory: Path, binaries: str, megabytes: int, resources: str = RESOURCES) -> None:
        self.directory = directory
        self.program = Path(binaries).resolve() / "holdfast-agent"
        programs = max(Path("/usr/lib/postgresql").glob("*/bin"))
        self.environment = {
            "PATH": f"{programs}:/usr/bin:/bin", "LANG": "C.UTF-8", "PGHOST": str(directory), "PGCTLTIMEOUT": "600",
            "LOCAL": f"-c listen_addresses= -k {directory}", "JOBS": str(os.cpu_count()),
            "BACKREST": f"pgbackrest --config={directory}/pgbackrest.conf --stanza=main",
            "SCALE": str(max(1, round(megabytes / MB_PER_SCALE))),
        }
        shutil.chown(directory, "postgres")
        (directory / "state").mkdir()
        resources = resources.replace("PROGRAMS", str(programs)).replace("DIRECTORY", str(directory))
        (directory / "agent.yaml").write_text(AGENT + resources)

    def shell(self, script: str) -> None:
        done = subprocess.run(["sh", "-euc", script], cwd=self.directory, env=self.environment, user="postgres",
                              group="postgres", capture_output=True, text=True, check=False)
        if done.returncode:
            raise Failure(f"a script ended with {done.returncode}: {(done.stdout + done.stderr)[-500:]}")

    def agent(self, *arguments: str) -> float:
        """Returns the peak memory of the agent itself in MB; getrusage would include PostgreSQL's."""
        command = [str(self.program), "backup", *arguments, "--config", f"{self.directory}/agent.yaml"]
        peak = 0.0
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
            while process.poll() is None:
                with suppress(OSError, IndexError):
                    peak = int(Path(f"/proc/{process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) / 1024
                time.sleep(0.02)
        if process.returncode:
            raise Failure(f"holdfast-agent backup {arguments[0]} ended with {process.returncode}")
        return peak

    def by_holdfast(self, source: str) -> tuple[float, float]:
        """Seconds, and peak memory."""
        os.sync()
        begin = time.monotonic()
        peak = self.agent("restore", source, "--copy", "bench", "--query", QUERY)
        seconds = time.monotonic() - begin
        self.agent("discard", source, "--copy", "bench")
        return seconds, peak

    def by_hand(self, script: str) -> float:
        os.sync()
        begin = time.monotonic()
        self.shell(f"{script}\npsql -Xc '{QUERY}' shop")
        seconds = time.monotonic() - begin
        self.shell("pg_ctl -D manual -m immediate stop; rm -r manual")
        return seconds


@contextmanager
def prepared(binaries: str, megabytes: int, script: str = BACK_UP, resources: str = RESOURCES) -> Iterator[Site]:
    # /tmp may be in memory.
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
        site = Site(Path(directory), binaries, megabytes, resources)
        try:
            site.shell(script)
            yield site
        finally:
            site.shell("for data in source manual scratch/*/data; do pg_ctl -D $data -m immediate stop || :; done")


def compare(site: Site, source: str, runs: int) -> dict[str, Any]:
    """The contenders take turns, so that a change in the machine's load affects all of them."""
    samples: dict[str, list[float]] = {name: [] for name in ["Holdfast", *BY_HAND[source]]}
    peaks = []
    for _ in range(runs):
        seconds, peak = site.by_holdfast(source)
        samples["Holdfast"].append(round(seconds, 2))
        peaks.append(peak)
        for name, script in BY_HAND[source].items():
            samples[name].append(round(site.by_hand(script), 2))
        print(f"{source}: {samples}", file=sys.stderr, flush=True)
    medians = {name: statistics.median(times) for name, times in samples.items()}
    ratio = medians["Holdfast"] / min(medians[name] for name in BY_HAND[source])
    return {"seconds": medians, "runs": samples, "ratio": round(ratio, 2), "peak_mb": round(max(peaks), 1)}


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    if not shutil.which("pgbackrest"):
        raise Failure("there is no pgbackrest: apt install pgbackrest")
    with prepared(chosen.binaries, chosen.size) as site:
        sources = {source: compare(site, source, chosen.runs) for source in BY_HAND}
    smaller = max(chosen.size // SMALLER, round(MB_PER_SCALE))
    with prepared(chosen.binaries, smaller) as site:
        for source, facts in sources.items():
            facts["smaller_peak_mb"] = round(site.by_holdfast(source)[1], 1)
    return {"size_mb": chosen.size, "smaller_size_mb": smaller, "sources": sources}, report


def report(facts: dict[str, Any]) -> None:
    for source, found in facts["sources"].items():
        print(f"\n{facts['size_mb']} MB from {source}, median seconds until the restored server answers")
        for name, seconds in found["seconds"].items():
            print(f"  {name:<32}{seconds:8.2f}")
        print(f"  Holdfast takes {found['ratio']:.2f} times as long as the fastest command. The agent's peak memory is "
              f"{found['peak_mb']} MB, and {found['smaller_peak_mb']} MB for {facts['smaller_size_mb']} MB")
