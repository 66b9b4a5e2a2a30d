"""The commands of the standalone tutorial, and then a real restore and its undo, on Debian's PostgreSQL."""

from testbed.services.postgres import SHOP, DebianServer
from testbed.suites.standalone.laptop import USER
from testbed.support import programs
from testbed.support.answer import DONE, REFUSED, expect

SECONDS = 25
DOCUMENT = """# Shop disaster recovery

RTO: 1 hour. RPO: 24 hours.

## Server lost

1. Rent a new server.
2. Load the newest dump: `pg_restore -d shop shop.dump`
"""
PLAN = """
version: 1
application: site
objectives: {rpo: 1s}
regions: {home: {role: active}}
checks:
  backups: {uses: backup, with: {backup: nightly}}
scenarios:
  restore:
    runbook:
      - {id: restore, uses: backup.restore, with: {region: home, backup: nightly, queries: [SELECT count(*) FROM orders]}}
      - {id: switch, uses: backup.switch, with: {region: home, backup: nightly}, needs: restore}
"""
COMMANDS = """
backups:
  nightly:
    directory: /var/backups
    restore: {scratch: /var/lib/postgresql, programs: /usr/lib/postgresql/15/bin, database: shop, replaces: main}
databases:
  main:
    dsn_file: main.dsn
    server:
      application: site
      data: /var/lib/postgresql/15/main
      programs: /usr/lib/postgresql/15/bin
      stop: [pg_ctlcluster, "15", main, stop]
      start: [pg_ctlcluster, "15", main, start]
"""


def run(laptop):
    for place in "/etc/postgresql", "/var/lib/postgresql", "/var/log/postgresql", "/var/backups", "/var/tmp", "/run":
        programs.run("mount", "-t", "tmpfs", "tmpfs", place)
    laptop.user = "root"
    server = DebianServer(laptop)
    server.create("--no-sync")
    laptop.do("pg_ctlcluster 15 main start")
    server.sql(f"CREATE ROLE root LOGIN IN ROLE pg_monitor; {SHOP} INSERT INTO orders VALUES ('first');")
    laptop.do(f"{server.command('pg_dump', '-Fc', 'shop')} >/var/backups/shop.dump; touch -d '1 hour ago' /var/backups/shop.dump")

    laptop.user = USER
    laptop.write("dr.md", DOCUMENT)
    laptop.do("holdfast plan import dr.md --application shop --backups /var/backups")
    laptop.do("holdfast ready shop.yaml")
    laptop.type("holdfast drill run shop.yaml restore-test").must_be(DONE, "RTO", "RPO")
    laptop.do("grep -q shop.dump .holdfast/shop/reports/*.html")

    laptop.user = "root"
    for name, text in {"site.yaml": PLAN, "site.commands.yaml": COMMANDS, "main.dsn": "dbname=postgres"}.items():
        laptop.write(name, text)
    server.sql("UPDATE orders SET id = 'damaged'", "shop")
    laptop.type("holdfast recovery-points site.yaml").must_be(DONE, "shop.dump")
    laptop.type("holdfast run site.yaml restore").must_be(REFUSED, "--accept-loss")
    undo = "holdfast executions undo site-1 --plan site.yaml"
    laptop.type("holdfast run site.yaml restore --accept-loss 2h").must_be(DONE, undo)
    expect(server.sql("SELECT id FROM orders", "shop") == "first", "the data is restored")
    laptop.do(f"{undo} --accept-loss 1h --reason mistake")
    expect(server.sql("SELECT id FROM orders", "shop") == "damaged", "the restore is undone")
