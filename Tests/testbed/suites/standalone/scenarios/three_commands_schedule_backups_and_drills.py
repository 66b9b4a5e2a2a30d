"""From a running PostgreSQL to scheduled backups: the pages of the schedule, and a recovery during its drill."""

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor

from testbed.services.pager import Pager
from testbed.services.postgres import DebianServer
from testbed.support import programs
from testbed.support.answer import DONE, FAILED, REFUSED, USAGE, expect
from testbed.support.claims import wait_for

SECONDS = 120
READY = "holdfast ready shop.yaml"
TICK = "holdfast schedule run shop.yaml"
UNIT = "/etc/systemd/system/holdfast-schedule-shop"


def run(laptop):
    for place in "/etc/postgresql", "/var/lib/postgresql", "/var/log/postgresql", "/var/backups", "/var/tmp", "/run":
        programs.run("mount", "-t", "tmpfs", "tmpfs", place)
    laptop.user = "root"
    server = DebianServer(laptop)
    server.create("--no-sync")
    laptop.do("pg_ctlcluster 15 main start")
    server.sql("CREATE DATABASE shop")
    server.sql("CREATE TABLE orders AS SELECT generate_series(1, 1000) AS id", "shop")
    server.sql("CREATE TABLE audit (); CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS "
               "'BEGIN INSERT INTO public.audit DEFAULT VALUES; END'", "shop")
    server.sql("CREATE EVENT TRIGGER audit ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION audit()", "shop")
    pager = Pager("127.0.0.1", 9099)
    pager.listen()
    set_up(laptop)
    outdated_retention_deletes_nothing(laptop)
    a_migration_empties_no_table(laptop, server, "ALTER TABLE orders ALTER id TYPE bigint")
    a_migration_empties_no_table(
        laptop, server, "ALTER TABLE orders ADD n int; UPDATE orders SET n = id;"
        "ALTER TABLE orders DROP id; ALTER TABLE orders RENAME n TO id")
    a_command_for_a_dropped_cluster_is_reported(laptop)
    a_missing_database_is_an_outage(laptop, server)
    install(laptop)
    pages_once(laptop, pager)
    a_new_host_is_told_how_to_take_over(laptop)
    a_failing_check_pages(laptop, pager)
    recovery_stops_the_drill(laptop, server)


def edit(laptop, path, old, new):
    expect(old in laptop.read(path), f"{path} has {old}")
    laptop.write(path, laptop.read(path).replace(old, new, 1))


def set_up(laptop):
    laptop.do("mkdir uploads && echo a > uploads/a && touch /var/backups/file")
    init = "holdfast init --files uploads --alerts http://127.0.0.1:9099/ --repository"
    laptop.type(f"{init} /var/backups/shop").must_be(USAGE, "--allow-local")
    laptop.type(f"{init} /var/backups/shop --web 80/").must_be(USAGE, "--web is for a cluster")
    laptop.type(f"{init} /var/backups/file/shop --allow-local").must_be(FAILED, "again")
    password = laptop.read("shop.password")
    laptop.type(f"{init} /var/backups/shop --allow-local").must_be(DONE, "recovery-sheet.yaml", "every 10m", "passed a drill", "backups are dumps")
    laptop.type(f"{init} /var/backups/other --allow-local").must_be(REFUSED, "other contents")
    expect(laptop.read("shop.password") == password, "the password is kept")
    expect(laptop.file("shop.password").stat().st_mode & 0o077 == 0, "the password is private")
    laptop.type(READY).must_be(FAILED, "(files, main) are not being taken", "not run on this host yet", "schedule install shop.yaml")
    laptop.do(TICK)
    expect("not being taken" not in laptop.do(READY), "ready has seen the schedule run")
    idle = laptop.type(TICK).must_be(DONE)
    expect(idle.text + idle.error == "", "it is silent when nothing is due")


def outdated_retention_deletes_nothing(laptop):
    edit(laptop, "shop.commands.yaml", "within: 1d", "within: 90d")
    command = "holdfast agent backup {} main --config .holdfast/shop/agents/home/agent.json"
    for action in "take", "expire":
        refusal = laptop.type(command.format(action)).must_be(FAILED, "has changed since")
    laptop.type(refusal.error.split("first run: ")[1])
    laptop.type(command.format("expire --dry-run")).must_be(DONE, "keep")


def a_command_for_a_dropped_cluster_is_reported(laptop):
    edit(laptop, "shop.commands.yaml", '"main", "start"', '"old", "start"')
    answer = laptop.type(READY)
    expect(answer.code != DONE and "/etc/postgresql/15/old/" in answer.text, f"ready names the missing cluster: {answer.text}")
    edit(laptop, "shop.commands.yaml", '"old", "start"', '"main", "start"')


def a_missing_database_is_an_outage(laptop, server):
    server.sql("ALTER DATABASE shop RENAME TO gone")
    status = laptop.do("holdfast status shop.yaml")
    expect("shop does not exist" in status.splitlines()[0] and "not ready for a recovery" in status, f"status names it: {status}")
    server.sql("ALTER DATABASE gone RENAME TO shop")


def a_migration_empties_no_table(laptop, server, statements):
    """It commits when pg_dump has its snapshot, and waits for the table."""
    with ThreadPoolExecutor(1) as pool:
        migration = pool.submit(server.sql, f"""DO 'BEGIN {statements};
            WHILE NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted) LOOP PERFORM pg_sleep(0.1); END LOOP; END'""", "shop")
        wait_for("the migration", lambda: server.sql("SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))
        laptop.do("holdfast agent backup take main --config .holdfast/shop/agents/home/agent.json")
        migration.result()
    dump = "restic -r /var/backups/shop -p shop.password dump --path /database.dump latest /database.dump | pg_restore -f -"
    expect("\n1000\n" in laptop.do(dump), "the dump has the rows")


def install(laptop):
    refusal = laptop.type("holdfast schedule install shop.yaml").must_be(FAILED, "does not run systemd")
    laptop.do(refusal.error.split("* * * * * ")[1])
    laptop.write(f"{laptop.directory}/bin/systemctl", f'#!/bin/sh\necho "$@" >> {laptop.home}/calls\n', 0o755)
    laptop.do("mkdir -p /run/systemd/system && holdfast schedule install shop.yaml")
    expect("enable --now holdfast-schedule-shop.timer" in laptop.lines("calls"), "the timer is enabled")
    laptop.do("rm .holdfast/shop/schedule/record.json")
    laptop.type(READY).must_be(FAILED, "not run on this host yet", "systemctl status holdfast-schedule-shop.timer")
    laptop.do(f"systemd-analyze verify {UNIT}.service {UNIT}.timer && cp shop.yaml staging.yaml")
    laptop.type("holdfast schedule remove staging.yaml").must_be(REFUSED, "another plan")
    laptop.do(f"holdfast schedule remove shop.yaml && test ! -e {UNIT}.timer && rm -r /run/systemd")


def pages_once(laptop, pager):
    edit(laptop, "shop.commands.yaml", "every: 10m", f"every: 10s, before: [test, -e, {laptop.home}/works]")
    pager.errors = 1
    for _ in range(3):
        wait_for("a failed backup", lambda: "backup main failed" in laptop.type(TICK).error, pause=1)
    expect([page.title for page in pager.pages] == ["shop: backup main failed"], "one page arrives, at the second attempt")
    laptop.do("touch works")
    wait_for("the end of the page", lambda: laptop.type(TICK).code == DONE and not pager.unresolved, pause=1)


def a_new_host_is_told_how_to_take_over(laptop):
    laptop.do("find .holdfast -path '*/main.records/take.json' -delete")
    refusal = laptop.type(TICK).must_be(FAILED, "another host's")
    laptop.do(refusal.error.split("here, run ")[1].splitlines()[0])


def a_failing_check_pages(laptop, pager):
    edit(laptop, "shop.yaml", "with: {backup: main}", "with: {backup: main, keep: 6d}")
    wait_for("a failed check", lambda: "restores reach back only" in laptop.type(TICK).error, pause=1)
    expect([page.title for page in pager.pages].count("shop: check backup-main failed") == 1, "it pages, although backups succeed")
    edit(laptop, "shop.yaml", ", keep: 6d", "")
    wait_for("the end of the page", lambda: laptop.type(TICK).code == DONE and not pager.unresolved, pause=1)


def recovery_stops_the_drill(laptop, server):
    edit(laptop, "shop.yaml", "drills:\n", """\
  slow:
    runbook: [{id: test, uses: backup.test, with: {region: home, backup: main, queries: ["SELECT true FROM pg_sleep(600)"]}}]
drills:
  slow: {scenario: slow, every: 7d}
""")
    with subprocess.Popen(laptop.shell(f"exec {TICK} > log 2>&1")) as tick:
        try:
            wait_for("the drill", lambda: laptop.file(".holdfast/shop/pending").exists())
            taken = laptop.read("log").count("took main")
            wait_for("a backup during the drill", lambda: laptop.read("log").count("took main") > taken)
            edit(laptop, "shop.commands.yaml", "every: 10s", "every: 10m")
            before = laptop.do("date -u +%FT%TZ").strip()
            server.sql("UPDATE orders SET id = 0", "shop")
            server.sql("ALTER DATABASE shop SET default_transaction_read_only = on")
            laptop.type(f"holdfast run shop.yaml restore --input to={before}").must_be(DONE, "a scheduled drill was running")
            expect(server.sql("SELECT max(id) FROM orders", "shop") == "1000", "the data is restored")
            expect(server.sql("SELECT count(*) FROM audit", "shop") == "0", "the verification leaves no trace")
            tick.wait(programs.DEADLINE)
        finally:
            tick.terminate()
    drills = json.loads(laptop.do("holdfast drill list --plan shop.yaml --output json"))
    expect([drill["last"]["outcome"] for drill in drills if drill["drill"] == "slow"] == ["aborted"], "the drill was aborted")
