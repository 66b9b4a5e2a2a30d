"""`holdfast init` alone finds the database and backs it up. The first tutorial then restores one table, and the server."""

from testbed.services.postgres import DebianServer
from testbed.suites.standalone.laptop import Terminal
from testbed.support import programs
from testbed.support.answer import DONE, expect
from testbed.support.tutorial import Tutorial

SECONDS = 70


def run(laptop):
    for place in "/etc/postgresql", "/var/lib/postgresql", "/var/log/postgresql", "/var/backups", "/var/tmp", "/run":
        programs.run("mount", "-t", "tmpfs", "-o", "mode=1777" if place == "/var/tmp" else "mode=755", "tmpfs", place)
    laptop.user = "root"
    server = DebianServer(laptop)
    server.create("--no-sync")
    laptop.do("pg_ctlcluster 15 main start")
    tutorial = Tutorial("backups.md", laptop)
    tutorial.follow(1)
    init = Terminal(laptop, "env --chdir backups holdfast init --allow-local")
    init.answer("Where should they go?", "bucket\n")
    init.answer("Where should they go?", "/var/backups/shop\n")
    init.answer("Restart it now?", "yes\n")
    init.end().must_be(DONE, "This host has a PostgreSQL server (shop)", "write a location", "Its restore has passed a drill")
    tutorial.follow(3)
    server.sql("CREATE TABLE later ()", "shop")
    tutorial.follow(4)
    expect(server.sql("SELECT to_regclass('later')", "shop") == "later", "other tables stay")
    tutorial.follow(5)
    expect(not server.sql("SELECT to_regclass('later')", "shop"), "the whole server is restored")
    expect(not laptop.do("find /var/lib/postgresql -path '*.restore/*' -name '*.sql'"), "nothing is kept of the table")
