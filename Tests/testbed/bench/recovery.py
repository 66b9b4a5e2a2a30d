"""A server that `holdfast init` has set up is restored, from the command until production serves, and then by hand."""

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from testbed.bench.restore import positive
from testbed.hosts.host import overlay
from testbed.support.programs import Failure

HOLDFAST = "Holdfast"
PRIVATE = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
INIT = "holdfast init --repository /var/backups/shop --allow-local --application shop --backup-only"
AGENT = "--config .holdfast/shop/agents/home/agent.json"
RESTIC = "restic --quiet --repo /var/backups/manual --password-file shop.password"


@dataclass(frozen=True)
class Setup:
    """Bash commands. Each restore ends with the server taking writes, and has the data safely on disk."""

    create: str
    options: str
    #: What the restores by hand need.
    prepare: str
    #: A light write.
    write: str
    by_hand: dict[str, str]
    #: Removes what a restore has left.
    tidy: str
    #: The least that a dump every ten minutes costs; empty if that is what this set-up does.
    dump: str = ""


POSTGRES = """
D=/var/lib/postgresql/15/main
as() { env -C / setpriv --reuid postgres --regid postgres --init-groups "$@"; }
sql() { as psql -XqAt -v ON_ERROR_STOP=1 -c "$1" "${2:-shop}"; }
server() { pg_ctlcluster --skip-systemctl-redirect 15 main "$1"; }
"""
CREATE_POSTGRES = """
install -d -o postgres -g postgres /run/postgresql /var/lib/postgresql /var/log/postgresql
pg_createcluster 15 main -o ssl=off; server start
sql 'CREATE DATABASE shop' postgres; as pgbench --initialize --quiet --scale=$((SIZE / 15 + 1)) shop; sql CHECKPOINT
"""
PG_RESTORE = "sql 'CREATE DATABASE manual' postgres; as pg_restore --jobs=$(nproc) --dbname=manual /var/backups/shop.dump"
PREPARE_POSTGRES = "as pg_dump --format=custom --compress=1 shop >/var/backups/shop.dump"
WRITE_POSTGRES = "as pgbench --no-vacuum --transactions=300 shop"
TIDY_POSTGRES = """
for name in $(sql "SELECT datname FROM pg_database WHERE datname ~ '^(manual|shop_.*)'" postgres); do
    sql "DROP DATABASE $name" postgres
done
[ ! -e $D.original ] || { server stop; rm -r $D; mv $D.original $D; server start; }
"""
MARIADB = """
D=/var/lib/mysql/data
sql() { mariadb -BN -e "$1" "${2:-shop}"; }
start() { setsid -f mariadbd --user=mysql </dev/null >/dev/null 2>&1; until mariadb-admin ping; do sleep 0.05; done; }
replace() { chown -R mysql: "$1"; sync; mariadb-admin shutdown; mv $D $D.original; mv "$1" $D; start; }
"""
SETUPS = {
    "pgbackrest": Setup(
        POSTGRES + CREATE_POSTGRES, "--restart", PREPARE_POSTGRES, WRITE_POSTGRES,
        {"pgbackrest restore": """
            server stop; mv $D $D.original
            as pgbackrest --config=/etc/holdfast-pgbackrest/shop.conf --stanza=shop --process-max=$(nproc) --archive-mode=off restore
            server start; until [ "$(sql 'SELECT pg_is_in_recovery()')" = f ]; do sleep 0.05; done""",
         "pg_restore -j": PG_RESTORE},
        TIDY_POSTGRES, f"as pg_dump --format=custom --compress=0 shop | {RESTIC} backup --stdin"),
    "pg_dump": Setup(
        POSTGRES + CREATE_POSTGRES, "--dumps", f"""
        {PREPARE_POSTGRES}
        as pg_dump --format=custom --compress=0 --file=$D.dump shop; {RESTIC} init; {RESTIC} backup $D.dump; rm $D.dump
        """, WRITE_POSTGRES,
        {"restic, pg_restore -j": f"""
            {RESTIC} dump latest $D.dump >$D.dump; sql 'CREATE DATABASE manual' postgres
            as pg_restore --jobs=$(nproc) --dbname=manual $D.dump; as vacuumdb --analyze-only --jobs=$(nproc) manual; rm $D.dump""",
         "pg_restore -j": PG_RESTORE},
        TIDY_POSTGRES),
    "mariadb": Setup(
        MARIADB + """
        printf '%s\\n' '[mysqld]' datadir=$D innodb_buffer_pool_size=1G innodb_log_file_size=256M >/etc/mysql/mariadb.conf.d/60-bench.cnf
        install -d -o mysql /run/mysqld $D; mariadb-install-db --user=mysql --skip-test-db; start
        sql 'CREATE DATABASE shop' mysql
        sql "CREATE TABLE orders (id int PRIMARY KEY, customer int, note varchar(600), KEY (customer));
            SET unique_checks = 0, foreign_key_checks = 0;
            INSERT orders SELECT seq, seq * 7919 % 100003, CONCAT(md5(seq), repeat(md5(seq % 1000), 12)) FROM seq_1_to_$((SIZE * 2000))"
        """, "--restart", """
        mariadb-dump --single-transaction shop | zstd -1 >/var/backups/shop.sql.zst
        mariadb-backup --user=root --backup --stream=xbstream | zstd >/var/backups/shop.xb.zst
        """, "sql 'UPDATE orders SET customer = customer + 1 WHERE id <= 300'",
        {"mariadb-backup": """
            mkdir $D.manual; zstd -dc /var/backups/shop.xb.zst | mbstream -x -C $D.manual
            mariadb-backup --prepare --target-dir=$D.manual; replace $D.manual""",
         "mariadb < dump": """
            sql 'CREATE DATABASE manual'; zstd -dc /var/backups/shop.sql.zst | mariadb --init-command='SET sql_log_bin = 0' manual"""},
        """
        sql 'SET sql_log_bin = 0; DROP DATABASE IF EXISTS manual'
        [ ! -e $D.original ] || { mariadb-admin shutdown; rm -r $D; mv $D.original $D; start; }
        """, f"mariadb-dump --single-transaction shop | {RESTIC} backup --stdin"),
}


class Server:
    """This process has its own mounts, network and process IDs, so the servers end with it."""

    def __init__(self, setup: Setup, directory: Path, binaries: str, megabytes: int) -> None:
        self.directory, self.setup = directory, setup
        self.functions = MARIADB if setup.create.startswith(MARIADB) else POSTGRES
        self.environment = {"PATH": f"{binaries}:/usr/sbin:/usr/bin", "HOME": str(directory), "LANG": "C.UTF-8", "SIZE": str(megabytes)}
        directory.chmod(0o755)
        overlay("/etc", directory / "etc", "/etc")
        self.run("""
            ip link set lo up; mount -t tmpfs -o mode=755 tmpfs /run
            for place in /etc/postgresql /var/lib/postgresql /var/log/postgresql /var/lib/mysql /var/backups; do
                mkdir -p $place disk$place; mount --bind disk$place $place
            done""")

    def run(self, script: str) -> dict[str, float]:
        """Its seconds, the CPU seconds of the whole machine, and the peak memory of any process of Holdfast in MB."""
        os.sync()
        begin, busy, peak = time.monotonic(), busy_seconds(), 0.0
        with tempfile.TemporaryFile() as output:
            command = ["bash", "-euo", "pipefail", "-c", self.functions + script]
            with subprocess.Popen(command, cwd=self.directory, env=self.environment, stdin=subprocess.DEVNULL,
                                  stdout=output, stderr=output) as process:
                while process.poll() is None:
                    peak = max(peak, holdfast_memory())
                    with suppress(subprocess.TimeoutExpired):
                        process.wait(0.25)
            if process.returncode:
                output.seek(0)
                raise Failure(f"`{script.strip()[:60]}` ended with {process.returncode}: {output.read().decode()[-1500:]}")
        return {"seconds": round(time.monotonic() - begin, 1), "cpu": round(busy_seconds() - busy, 2), "mb": round(peak)}

    def protection(self) -> dict[str, float]:
        """The CPU seconds of an hour, added up from one run of each job at its default interval."""
        backup = self.run(f"holdfast agent backup take main {AGENT}")["cpu"]
        self.run(f"holdfast schedule run shop.yaml; {RESTIC} init; {self.setup.dump}")
        tick = self.run("holdfast schedule run shop.yaml")["cpu"]
        self.run(self.setup.write)
        log = self.run(f"! grep -q log_every shop.commands.yaml || holdfast agent backup take main --log {AGENT}")["cpu"]
        # It runs the check, which also archives PostgreSQL's current WAL segment.
        check = self.run("holdfast recovery-points shop.yaml")["cpu"]
        dump = self.run(self.setup.dump)["cpu"]
        return {HOLDFAST: round(backup / 24 + tick * 60 + log * 6 + check * 12), "six dumps": round(dump * 6)}

    def restores(self, runs: int) -> dict[str, Any]:
        """The contenders take turns, so that a change in the machine's load affects all of them."""
        samples: dict[str, list[float]] = {name: [] for name in [*self.setup.by_hand, HOLDFAST]}
        peak = 0.0
        for _ in range(runs):
            for name, script in self.setup.by_hand.items():
                samples[name].append(self.run(script)["seconds"])
                self.run(self.setup.tidy)
            self.run(f"holdfast agent backup take main {AGENT}")
            restore = self.run("holdfast run shop.yaml restore --accept-loss 1d >restore.log 2>&1 || { cat restore.log; exit 1; }")
            samples[HOLDFAST].append(restore["seconds"])
            peak = max(peak, restore["mb"])
            self.run(f"""copy=$(grep -om 1 'shop-[0-9]*-[a-z0-9]*' restore.log)
                holdfast agent backup discard main --copy $copy --delete-kept {AGENT}; holdfast agent backup take main {AGENT}""")
            print(samples, file=sys.stderr, flush=True)
        return {"seconds": {name: statistics.median(times) for name, times in samples.items()}, "runs": samples, "peak_mb": peak}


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


def add_command(commands: Any) -> None:
    one = commands.add_parser("recovery", help="a server that init has set up is restored, until production serves")
    one.add_argument("--size", type=positive, default=5000, metavar="MB", help="database size")
    one.add_argument("--runs", type=positive, default=1)
    one.add_argument("--only", choices=SETUPS, nargs="+", default=list(SETUPS))
    one.set_defaults(measure=measure)


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    results = {}
    for name in chosen.only:
        # /tmp may be in memory.
        with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
            arguments = [name, directory, str(Path(chosen.binaries).resolve()), str(chosen.size), str(chosen.runs)]
            done = subprocess.run([*PRIVATE, sys.executable, "-Bm", __name__, *arguments], stdout=subprocess.PIPE, check=False)
        if done.returncode:
            raise Failure(f"{name} could not be measured")
        results[name] = json.loads(done.stdout)
    return {"size_mb": chosen.size, "setups": results}, report


def report(facts: dict[str, Any]) -> None:
    for name, result in facts["setups"].items():
        print(f"{name}, {facts['size_mb']} MB; Holdfast's memory peaks at {result['peak_mb']} MB")
        for contender, seconds in result["seconds"].items():
            print(f"  {contender:24}{seconds:7.1f} s")
        for contender, seconds in result.get("cpu_per_hour", {}).items():
            print(f"  {contender:24}{seconds:7} CPU seconds an hour")


def main() -> None:
    name, directory, binaries, megabytes, runs = sys.argv[1:]
    setup = SETUPS[name]
    server = Server(setup, Path(directory), binaries, int(megabytes))
    server.run(setup.create)
    server.run(f"{INIT} {setup.options}; {setup.prepare}")
    result = server.restores(int(runs))
    if setup.dump:
        result["cpu_per_hour"] = server.protection()
    print(json.dumps(result))


if __name__ == "__main__":
    main()
