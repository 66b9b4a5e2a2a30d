"""The first tutorial on Debian's PostgreSQL, and then the drill of an imported plan as an ordinary user."""

from testbed.services.postgres import DebianServer
from testbed.suites.standalone.laptop import USER
from testbed.support import programs
from testbed.support.answer import DONE, FAILED, REFUSED, expect
from testbed.support.tutorial import Tutorial

SECONDS = 30
DOCUMENT = """# Shop disaster recovery

RTO: 1 hour. RPO: 24 hours.

## Server lost

1. Rent a new server.
2. Load the newest dump: `pg_restore -d shop shop.dump`
"""


def run(laptop):
    for place in "/etc/postgresql", "/var/lib/postgresql", "/var/log/postgresql", "/var/backups", "/run":
        programs.run("mount", "-t", "tmpfs", "tmpfs", place)
    laptop.user = "root"
    server = DebianServer(laptop)
    server.create("--no-sync")
    laptop.do("pg_ctlcluster 15 main start")
    tutorial = Tutorial("restore-drill.md", laptop, replacing={"/root/": f"{laptop.home}/"})
    tutorial.follow(1, 2, 3, 4)
    expect(server.sql("SELECT count(*) FROM orders", "shop") == "1000", "the data is restored")
    tutorial.follow(5)
    expect(server.sql("SELECT count(*) FROM orders", "shop") == "10", "the restore is undone")
    laptop.type("cd dr && holdfast discard --delete-kept").must_be(DONE, "nothing was deleted")
    expect(server.sql("SELECT count(*) FROM pg_database WHERE datname ~ '^shop_'") == "0", "the restored copy is gone")

    laptop.type("holdfast recovery-points dr/shop.yaml").must_be(DONE, "shop.dump")
    laptop.write("dr/shop.yaml", laptop.read("dr/shop.yaml").replace("rpo: 25h", "rpo: 1s"))
    laptop.type("holdfast run dr/shop.yaml restore").must_be(REFUSED, "--accept-loss")
    laptop.do("holdfast run dr/shop.yaml restore --accept-loss 2h --dry-run")

    # The default scratch directory. Mounting it earlier could hide the checkout.
    programs.run("mount", "-t", "tmpfs", "tmpfs", "/var/tmp")
    laptop.user = USER
    laptop.write("dr.md", DOCUMENT)
    laptop.do("holdfast plan import dr.md --application shop --backups /var/backups/shop")
    laptop.do("holdfast ready shop.yaml")
    drill = "holdfast drill run shop.yaml restore-test"
    laptop.type(drill).must_be(FAILED, "add queries", "--override not-compared:shop")
    laptop.type(f"{drill} --override not-compared:shop").must_be(DONE, "accepted not-compared:shop")
    laptop.write("shop.yaml", laptop.read("shop.yaml").replace("# queries:", "queries:"))
    laptop.type(drill).must_be(DONE, "RTO", "RPO")
    laptop.do("grep -q shop.dump .holdfast/shop/reports/*.html")
