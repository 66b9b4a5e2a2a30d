"""Databases that are generated from the server's own catalogue come back equal, from a base backup and from the WAL after it."""

import time
from pathlib import Path

from testbed.services.postgres import DebianServer
from testbed.support import programs
from testbed.support.answer import DONE, expect
from testbed.support.claims import wait_for

SECONDS = 200
WORLD = "testbed.suites.standalone.laptop:Laptop"
GENERATOR = Path(programs.__file__).with_name("generator.sql")
#: Any base backup lacks the rows of unlogged tables, which is a finding.
LOG_ALL = r"SELECT format('ALTER TABLE %s SET LOGGED', oid::regclass) FROM pg_class WHERE relpersistence = 'u' AND relkind = 'r' \gexec"


def run(laptop):
    def psql(database, script):
        return laptop.do(f"cd / && runuser -u postgres -- psql -XqAt -v ON_ERROR_STOP=1 {database}", script)

    def generate(seed):
        psql("postgres", f"CREATE DATABASE seed{seed}")
        psql(f"seed{seed}", f"{GENERATOR.read_text()}; SELECT generator.generate({seed}); {LOG_ALL}")

    def contents():
        return [sorted(psql(f"seed{seed}", "SELECT * FROM generator.contents()").splitlines()) for seed in range(1, 5)]

    for place in "/etc/postgresql", "/var/log/postgresql", "/var/lib/postgresql", "/var/backups", "/run":
        programs.run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", place)
    programs.run("mount", "-t", "tmpfs", "tmpfs", "/var/tmp")
    laptop.user = "root"
    DebianServer(laptop).create("--no-sync")
    laptop.do("pg_ctlcluster 15 main start")
    generate(1)
    generate(2)
    laptop.type("holdfast init --repository /var/backups/shop --allow-local --application shop --restart").must_be(DONE, "any second")
    generate(3)
    generate(4)
    original = contents()
    expect(all(len(tables) > 10 for tables in original), "each database has tables")
    second = int(time.time()) + 1
    wait_for("the next second", lambda: time.time() > second)
    for seed in range(1, 5):
        psql(f"seed{seed}", "; ".join(f"SELECT generator.damage({seed * 10 + turn})" for turn in range(5)))
    expect(contents() != original, "the damage shows")
    laptop.do(f"holdfast run shop.yaml restore --input to={time.strftime('%FT%TZ', time.gmtime(second))}")
    expect(contents() == original, "every table and sequence is as it was")
