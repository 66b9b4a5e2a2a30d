"""A Compose application is backed up, and recovered on a blank server: by Holdfast, and by hand-typed commands."""

import argparse
import itertools
import json
import os
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

from testbed.bench import alone
from testbed.bench.restore import MB_PER_SCALE, positive
from testbed.bench.runs import apart, spread
from testbed.compose.engine import LONGEST, Engine
from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers
from testbed.support.answer import expect
from testbed.support.apart import remove
from testbed.support.claims import wait_for

# The scripts get the repository and the password file as arguments.
RESTIC = 'export RESTIC_REPOSITORY="$1" RESTIC_PASSWORD_FILE="$2"\n'
BACKUP = """
restic init
docker save web:1 postgres:15 | restic backup --stdin --stdin-filename images.tar
docker exec blog-db-1 pg_dump -U blog --clean --if-exists | restic backup --stdin --stdin-filename db.sql
restic backup --exclude .holdfast /srv/blog /var/lib/docker/volumes/blog_uploads/_data
"""
RECOVERY = """
restic dump --path /images.tar latest images.tar | docker load
docker volume create blog_uploads
restic restore --path /srv/blog latest --target /
cd /srv/blog
docker compose up --wait db
restic dump --path /db.sql latest db.sql | docker compose exec -T db psql -U blog -v ON_ERROR_STOP=1
docker compose exec -T db psql -U blog -c ANALYZE
sync --file-system /srv
docker compose up --wait
"""
FIGURES = {"holdfast": "holdfast recover", "by_hand": "recovery by hand", "wait": "longest request during a backup",
           "frozen": "the same with a frozen database", "backup": "a backup"}
#: Writes records until /srv/writing is gone, and prints the number, the status and the seconds of each.
CLIENT = """
import itertools, os, sys, time, urllib.request
for number in itertools.takewhile(lambda _: os.path.exists("/srv/writing"), itertools.count(int(sys.argv[1]))):
    begin = time.monotonic()
    try:
        status = urllib.request.urlopen(sys.argv[2] + str(number), f"the file of record {number}".encode(), 60).status
    except OSError:
        status = 0
    print(number, status, time.monotonic() - begin)
    time.sleep(0.02)
"""
#: Prints the rows that lack their file.
ORPHANS = "psql -Atc 'SELECT number FROM posts' | while read -r n; do grep -qx \"the file of record $n\" /uploads/$n.txt || echo $n; done"


def add_command(commands: Any) -> None:
    one = commands.add_parser("compose", help="a Compose application is backed up, and recovered on a blank server")
    one.add_argument("--megabytes", type=positive, default=1000, metavar="N", help="half in the database, half in uploads")
    one.add_argument("--runs", type=positive, default=3)
    one.set_defaults(measure=measure)


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    runs = apart(chosen, "compose.py", "--megabytes", chosen.megabytes, "--runs", chosen.runs)
    seconds = {name: spread(samples)["median"] for name, samples in runs.items()}
    ratio = round(seconds["holdfast"] / seconds["by_hand"], 2)
    return {"size_mb": chosen.megabytes, "seconds": seconds, "runs": runs, "ratio": ratio}, report


def report(facts: dict[str, Any]) -> None:
    print(f"\n{facts['size_mb']} MB, half in PostgreSQL and half in uploads, median seconds")
    for name, words in FIGURES.items():
        print(f"  {words:<32}{facts['seconds'][name]:8.2f}")
    print(f"  Holdfast takes {facts['ratio']:.2f} times as long as the commands, which do not verify a copy first")


def under_load(backup: Callable[[], object], blog: Blog, first: int) -> tuple[float, float]:
    """The longest request, and the time of the backup. pgbench changes rows throughout the database meanwhile."""
    blog.shell("touch /srv/writing")
    blog.compose("exec", "--detach", "db", "sh", "-c",
                 "touch /tmp/writing; while [ -e /tmp/writing ]; do pgbench -U blog --no-vacuum --rate=50 --time=2 blog; done")
    with ThreadPoolExecutor(1) as pool:
        client = pool.submit(blog.engine.run, "python3", "-c", CLIENT, str(first), blog.url + blog.files)
        begin = time.monotonic()
        try:
            backup()
        finally:
            took = time.monotonic() - begin
            blog.shell("rm /srv/writing; docker exec blog-db-1 rm /tmp/writing")
    requests = [line.split() for line in client.result().splitlines()]
    expect(requests and all(status == "200" for _, status, _ in requests), f"none of {len(requests)} requests fails")
    return round(max(float(seconds) for _, _, seconds in requests), 2), round(took, 2)


def time_to_serve(recovery: Callable[[Engine], None], blog: Blog) -> float:
    """`holdfast recover` goes on to take a backup, which does not count."""
    begin = time.monotonic()
    with ThreadPoolExecutor(1) as pool:
        done = pool.submit(recovery, blog.engine)
        wait_for("the blog to serve", lambda: done.done() and done.exception() or blog.serves(), LONGEST)
        took = round(time.monotonic() - begin, 2)
        done.result()
    return took


def compare(servers: Servers, megabytes: int, runs: int) -> dict[str, list[float]]:
    blog, scale, files = Blog(servers.add("home")).up(), max(1, round(megabytes / 2 / MB_PER_SCALE)), max(1, megabytes // 2)
    blog.write(1)
    blog.inside("db", f"pgbench -U blog --initialize --quiet --scale={scale} blog; psql -U blog -c CHECKPOINT")
    blog.shell(f"head -c {files}M /dev/urandom | split -b 1M - /var/lib/docker/volumes/blog_uploads/_data/")
    plan = Plan(blog).init()

    def by_hand(script: str, engine: Engine) -> None:
        engine.run("bash", "-eo", "pipefail", "-c", RESTIC + script, "bash", servers.directory / "by-hand", plan.password)

    def recover(engine: Engine) -> None:
        """From a copy of the repository, because a recovery takes that over."""
        own = Plan(blog, str(engine.directory / "repository"))
        engine.run("cp", "-al", plan.repository, own.repository)
        own.recover(engine)

    def backups(name: str) -> None:
        for _ in range(runs):
            wait, took = under_load(lambda: plan.run(*plan.take), blog, next(firsts))
            samples.setdefault(name, []).append(wait)
            samples.setdefault("backup", []).extend([took] * (name == "wait"))

    samples: dict[str, list[float]] = {}
    firsts = itertools.count(1_000_000, 1_000_000)
    # With a replication slot, the server is frozen, and its changed files are copied.
    blog.inside("db", "psql -U blog -c \"SELECT pg_create_physical_replication_slot('standby')\"")
    backups("frozen")
    blog.inside("db", "psql -U blog -c \"SELECT pg_drop_replication_slot('standby')\"")
    backups("wait")
    by_hand(BACKUP, blog.engine)
    contenders: dict[str, Callable[[Engine], None]] = {"holdfast": recover, "by_hand": partial(by_hand, RECOVERY)}
    # They take turns, so that a change in the machine's load affects both.
    for number, name in enumerate([*contenders] * runs):
        recovered = blog.on(servers.add(f"blank{number}"))
        os.sync()
        samples.setdefault(name, []).append(time_to_serve(contenders[name], recovered))
        counts = recovered.inside("web", "psql -Atc 'SELECT count(*) FROM pgbench_accounts'; ls /uploads | grep -cv txt").split()
        expect(counts == [str(scale * 100_000), str(files)], f"{FIGURES[name]} brings back all rows and files")
        expect(len(recovered.rows()) > 1 and not recovered.inside("web", ORPHANS), "every restored row has its file")
        recovered.engine.kill()
        remove(recovered.engine.directory)
        print(samples, file=sys.stderr, flush=True)
    return samples


def main() -> None:
    options = alone.options()
    options.add_argument("--megabytes", type=int, required=True)
    options.add_argument("--runs", type=int, required=True)
    chosen = options.parse_args()
    servers = Servers(chosen.binaries, Path(tempfile.mkdtemp(prefix="holdfast-bench-")))
    try:
        print(json.dumps(compare(servers, chosen.megabytes, chosen.runs)))
    finally:
        servers.conclude()
        remove(servers.directory)


if __name__ == "__main__":
    main()
