"""Standalone `init` sets up pgBackRest, or says why not. Any second is restored, also on a new server, and lost storage never stops production."""

import json
import time

from testbed.services.pager import Pager
from testbed.services.postgres import DebianServer
from testbed.suites.standalone.laptop import Terminal
from testbed.support import programs
from testbed.support.answer import DONE, FAILED, REFUSED, USAGE, expect
from testbed.support.claims import wait_for

SECONDS = 400
WORLD = "testbed.suites.standalone.laptop:Laptop"
REPOSITORY = "/var/backups/shop"
CONFIGURATION = "/etc/holdfast-pgbackrest/shop.conf"
INIT = f"holdfast init --repository {REPOSITORY} --allow-local --application shop --alerts http://127.0.0.1:9099/"
TICK = "holdfast schedule run shop.yaml"
WAITING = "SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name ~ 'ready'"
DISK_MEGABYTES = 900


def run(laptop):
    for place in "/etc/postgresql", "/var/log/postgresql", "/var/backups", "/run":
        programs.run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", place)
    programs.run("mount", "-t", "tmpfs", "tmpfs", "/var/tmp")
    programs.run("mount", "-t", "tmpfs", "-o", f"mode=755,size={DISK_MEGABYTES}m", "tmpfs", "/var/lib/postgresql")
    laptop.user = "root"
    server = DebianServer(laptop)
    create(laptop, server)
    server.sql("CREATE DATABASE shop; CREATE DATABASE crm")
    server.sql("CREATE TABLE orders AS SELECT generate_series(1, 1000) AS id", "shop")
    pager = Pager("127.0.0.1", 9099)
    pager.listen()
    obstacles_are_named(laptop, server)
    dumps_are_taken_without_a_restart(laptop, server)
    a_failure_leaves_no_archiving(laptop, server)
    kept = init_finishes_the_job(laptop, server)
    the_last_second_is_restored(laptop, server)
    a_hanging_archiver_pages(laptop, server, pager)
    lost_storage_leaves_a_gap_and_a_new_backup(laptop, server, pager)
    another_archive_command_fails_the_check(laptop, server)
    a_new_server_takes_over(laptop, server, kept)
    a_reinitialised_server_archives_again(laptop, server)


def create(laptop, server):
    server.create("--no-sync")
    server.set(max_wal_size="64MB", min_wal_size="32MB")
    laptop.do("pg_ctlcluster 15 main start")


def now(server):
    return server.sql("""SELECT to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')""")


def orders(server):
    return int(server.sql("SELECT count(*) FROM orders", "shop"))


def tick(laptop):
    """Makes the check due, and runs the schedule."""
    laptop.do("rm -f .holdfast/shop/schedule/record.json")
    return laptop.type(TICK)


def obstacles_are_named(laptop, server):
    """With several databases, dumps need a choice, so nothing is written."""
    def refused(*words, command=f"{INIT} --restart"):
        laptop.type(command).must_be(USAGE, "add --database", *words)

    started = server.sql("SELECT pg_postmaster_start_time()")
    refused("needs one restart", "--restart", command=INIT)
    refused("cannot use this kind of location", command="holdfast init --restart --repository rest:http://127.0.0.1:8000/shop")
    laptop.do(f"install -d -m 700 {REPOSITORY} && touch {REPOSITORY}/private")
    refused(f"postgres cannot write to {REPOSITORY}/pgbackrest")
    laptop.do(f"rm {REPOSITORY}/private && rmdir {REPOSITORY}")
    for change, reversal, words in [
        ("ALTER SYSTEM SET archive_command = 'cp %p /srv/%f'", "ALTER SYSTEM RESET archive_command", "already has an archive_command"),
        ("ALTER SYSTEM SET port = 5433", "ALTER SYSTEM RESET port", "unapplied or invalid setting (port)"),
        ("SELECT pg_create_physical_replication_slot('a')", "SELECT pg_drop_replication_slot('a')", "replicas and slots"),
        ("CREATE UNLOGGED TABLE cart AS SELECT 1", "DROP TABLE cart", "unlogged table public.cart"),
    ]:
        server.sql(f"{change}; SELECT pg_reload_conf()", "crm")
        refused(words)
        server.sql(f"{reversal}; SELECT pg_reload_conf()", "crm")
    expect(server.sql("SELECT pg_postmaster_start_time()") == started, "the server was not restarted")


def dumps_are_taken_without_a_restart(laptop, server):
    laptop.type(f"{INIT} --restart --database shop --backup-only").must_be(DONE, "shop is one of several databases")
    server.sql("DROP DATABASE crm")
    laptop.type(f"{INIT} --restart --backup-only").must_be(DONE, "keeps its method")
    expect(server.sql("SHOW archive_mode") == "off", "the server is unchanged")
    laptop.do("rm shop.yaml shop.commands.yaml")


def a_failure_leaves_no_archiving(laptop, server):
    shim = f"{laptop.directory}/bin/pgbackrest"
    laptop.write(shim, '#!/bin/sh\ncase " $* " in *" backup "*) echo broken; exit 1 ;; esac\nexec /usr/bin/pgbackrest "$@"\n', 0o755)
    terminal = Terminal(laptop, INIT)
    terminal.answer("Restart it now?", "yes\n")
    terminal.end().must_be(FAILED, "restarting PostgreSQL", "broken", "archive_command is now 'true'")
    laptop.do(f"rm {shim} && test ! -e {CONFIGURATION} && test ! -e shop.yaml")
    segment = server.sql("SELECT pg_create_restore_point('a'); SELECT pg_walfile_name(pg_switch_wal())").split()[-1]
    wait_for("the release of its WAL", lambda: server.sql("SELECT last_archived_wal FROM pg_stat_archiver") == segment)


def init_finishes_the_job(laptop, server):
    laptop.write(f"{laptop.directory}/bin/systemctl", f'#!/bin/sh\necho "$@" >> {laptop.home}/calls\n', 0o755)
    laptop.do("mkdir -p /run/systemd/system")
    report = json.loads(laptop.do(f"{INIT} --output json"))
    laptop.do(f"rm -r /run/systemd {laptop.directory}/bin/systemctl")
    expect((report["pointInTime"], report["drill"], report["scheduled"], report["next"]) == (True, "passed", True, []), report)
    expect("enable --now holdfast-schedule-shop.timer" in laptop.lines("calls"), "the timer is enabled")
    expect(laptop.do(f"stat -c '%U %a' {CONFIGURATION}").strip() == "postgres 400", "only the server's user reads the secrets")
    expect(laptop.type(f"grep -rq 'db-system-id' {REPOSITORY}/pgbackrest").code != DONE, "the repository is encrypted")
    laptop.type(f"{INIT} --backup-only").must_be(DONE, "any second", "recovery-sheet.yaml")
    laptop.type(INIT.replace(REPOSITORY, "/var/backups/other")).must_be(REFUSED, "other contents")
    laptop.do("pg_ctlcluster 15 main restart")
    expect(server.sql("SHOW archive_mode") == "on", "archiving outlasts a restart")
    return report["keep"]


def the_last_second_is_restored(laptop, server):
    server.sql("INSERT INTO orders VALUES (0)", "shop")
    before = now(server)
    server.sql("DELETE FROM orders", "shop")
    laptop.do(f"holdfast run shop.yaml restore --input to={before}")
    expect(orders(server) == 1001, "a time after the last archived segment is restored")
    laptop.type(TICK).must_be(DONE, "took")
    # Recovery points are accurate to two seconds.
    time.sleep(3)
    laptop.do(f"holdfast run shop.yaml restore --input to={now(server)}")
    expect(orders(server) == 1001, "so is a time at which the server was idle")
    laptop.type(TICK).must_be(DONE, "took")
    laptop.do("holdfast ready shop.yaml")


def a_hanging_archiver_pages(laptop, server, pager):
    archiver = server.sql("SELECT pid FROM pg_stat_activity WHERE backend_type = 'archiver'")
    laptop.do(f"kill -STOP {archiver}")
    tick(laptop).must_be(FAILED, "of WAL have waited")
    expect(len(pager.pages) == 1, "the first check pages")
    laptop.do(f"kill -CONT {archiver}")
    wait_for("a passed check", lambda: tick(laptop).code == DONE)


def another_archive_command_fails_the_check(laptop, server):
    command = server.sql("SELECT quote_literal(current_setting('archive_command'))")
    server.sql("ALTER SYSTEM SET archive_command = 'true'")
    server.sql("SELECT pg_reload_conf()")
    wait_for("a failed check", lambda: "check its archive_command" in tick(laptop).error)
    server.sql(f"ALTER SYSTEM SET archive_command = {command}")
    server.sql("SELECT pg_reload_conf()")
    wait_for("a backup after the gap", lambda: "backup main: took" in tick(laptop).text)
    tick(laptop).must_be(DONE)


def lost_storage_leaves_a_gap_and_a_new_backup(laptop, server, pager):
    tick(laptop).must_be(DONE)
    # Opening a pipe blocks, like a file on a lost network mount.
    info = f"{REPOSITORY}/pgbackrest/archive/shop/archive.info"
    laptop.do(f"mv {info} info && mkfifo {info}")
    server.sql("INSERT INTO orders VALUES (0); SELECT pg_switch_wal()", "shop")
    reached, expected = now(server), orders(server)
    server.sql("INSERT INTO orders VALUES (0)", "shop")
    lost = now(server)
    wait_for("the end of the hanging command", lambda: server.sql("SELECT failed_count > 0 FROM pg_stat_archiver") == "t", 120)
    # The first of these commits is archived a minute late, and the second never.
    laptop.do(f"mv info {info}")
    wait_for("an empty queue", lambda: server.sql(WAITING) == "0", 120)
    laptop.do(f"mv {REPOSITORY} /var/backups/lost")
    for _ in range(DISK_MEGABYTES // 16 + 5):
        server.sql("INSERT INTO orders VALUES (0); SELECT pg_switch_wal(); CHECKPOINT; SELECT pg_sleep(0.5)", "shop")
    tick(laptop).must_be(FAILED, "of WAL have waited")
    expect(len(pager.pages) == 2, "it pages")
    laptop.do(f"mv /var/backups/lost {REPOSITORY}")
    server.sql("INSERT INTO orders VALUES (0); SELECT pg_switch_wal()", "shop")
    wait_for("an empty queue", lambda: server.sql(WAITING) == "0", 120)
    answer = tick(laptop)
    expect("the WAL archive lacks" in answer.error and "backup main: took" in answer.text, f"a backup follows the gap: {answer}")
    tick(laptop).must_be(DONE)
    refusal = laptop.type(f"holdfast run shop.yaml restore --input to={lost}").must_be(REFUSED, "does not reach")
    last = refusal.error.split("choose ")[1].split()[0]
    expect(last <= reached, f"the recovery point ends with the last archived commit, not at {last}")
    laptop.do(f"holdfast run shop.yaml restore --input to={last} --accept-loss 1h")
    expect(orders(server) == expected, "that commit is restored")
    laptop.type(TICK).must_be(DONE, "took")


def a_new_server_takes_over(laptop, server, kept):
    """With the files that `init` has listed, instead of `holdfast recover`."""
    expected = orders(server)
    laptop.do(f"tar -cPf /var/backups/kept.tar {' '.join(kept)} && pg_dropcluster --stop 15 main")
    laptop.do("rm -rf shop.* .holdfast /etc/holdfast-pgbackrest /var/lib/postgresql/* /var/tmp/* /var/tmp/.holdfast*")
    create(laptop, server)
    laptop.do(f"tar -xPf /var/backups/kept.tar --no-same-owner && chown postgres {CONFIGURATION}")
    server.sql("CREATE DATABASE shop")
    laptop.type(f"{INIT} --restart").must_be(FAILED, "stanza-create failed")
    expect(server.sql("SHOW archive_mode") == "off", "an empty server never archives into the repository")
    laptop.do(f"pg_ctlcluster 15 main stop && mv {server.data} {server.data}.empty")
    laptop.do("holdfast run shop.yaml restore")
    expect(orders(server) == expected, "the new server has every order")
    laptop.do("holdfast agent backup take main --take-over --config .holdfast/shop/agents/home/agent.json")
    laptop.type(TICK).must_be(DONE, "passed")
    laptop.do("holdfast ready shop.yaml")


def a_reinitialised_server_archives_again(laptop, server):
    expected = orders(server)
    laptop.do("pg_dropcluster --stop 15 main && rm -r /var/lib/postgresql/*")
    create(laptop, server)
    server.sql("CREATE ROLE root LOGIN IN ROLE pg_monitor")
    laptop.do("holdfast run shop.yaml restore")
    laptop.type("holdfast ready shop.yaml").must_be(FAILED, "archives no WAL")
    laptop.type(f"{INIT} --restart").must_be(DONE, "passed a drill")
    expect(orders(server) == expected, "it has every order")
