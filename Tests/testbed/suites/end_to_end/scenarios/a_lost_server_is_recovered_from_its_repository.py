"""With only the repository and its password, `holdfast recover` brings back PostgreSQL, MariaDB and files, and resumes the backups."""

import re

from testbed.services.postgres import DebianServer
from testbed.support import programs
from testbed.support.answer import DONE, FAILED, REFUSED, expect
from testbed.support.claims import wait_for

SECONDS = 300
WORLD = "testbed.suites.standalone.laptop:Laptop"
INIT = "holdfast init --repository /var/backups/shop --allow-local --application shop --backup-only"
RECOVER = "holdfast recover /var/backups/moved --password-file /var/backups/password --source-stopped"
OPTIONS = "/etc/mysql/mariadb.conf.d"


def run(laptop):
    for place in "/etc/postgresql", "/var/lib/postgresql", "/var/log/postgresql", OPTIONS, "/var/lib/mysql", "/var/backups", "/srv", "/run":
        programs.run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", place)
    programs.run("mount", "-t", "tmpfs", "tmpfs", "/var/tmp")
    laptop.user = "root"
    a_suspect_newest_backup_needs_a_choice(laptop)
    a_sheet_chooses_among_plans(laptop)
    postgres(laptop, "--restart", 1001, earlier="--dumps")
    postgres(laptop, "--restart --files /srv/uploads --alerts https://ntfy.example.com/topic", 1001)
    postgres(laptop, "--dumps --files /srv/uploads", 1000)
    mariadb(laptop)


def set_up(laptop, options, earlier=None):
    laptop.do("rm -rf /var/backups/* /srv/* && mkdir /srv/uploads && echo kept >/srv/uploads/note")
    if earlier:
        laptop.do(f"{INIT} {earlier} && rm shop.yaml shop.commands.yaml")
    laptop.do(f"{INIT} {options} && cp shop.password /var/backups/password")


def lose(laptop):
    laptop.do("rm -rf shop.* .holdfast .cache /etc/holdfast-pgbackrest /srv/* /var/tmp/* && mv /var/backups/shop /var/backups/moved")


def expect_protected(laptop):
    laptop.type("holdfast schedule run shop.yaml").must_be(DONE, "passed")
    laptop.do("holdfast ready shop.yaml")
    laptop.type(RECOVER).must_be(REFUSED, "already has the database shop")
    laptop.do("rm -rf shop.* .holdfast /etc/holdfast-pgbackrest")


def a_suspect_newest_backup_needs_a_choice(laptop):
    for choice, note in (0, "kept\n"), (1, ""):
        set_up(laptop, "--files /srv/uploads")
        laptop.do("seq 100000 >/srv/uploads/large && holdfast agent backup take files --config .holdfast/shop/agents/home/agent.json")
        laptop.do("rm /srv/uploads/large && : >/srv/uploads/note")
        laptop.do("holdfast agent backup take files --config .holdfast/shop/agents/home/agent.json")
        lose(laptop)
        refusal = laptop.type(RECOVER).must_be(REFUSED, "would be skipped")
        options = re.findall(r"add (--to [^;\n]+)", refusal.error)[choice]
        laptop.type(f"{RECOVER} {options}").must_be(DONE, "is restored")
        expect(laptop.read("/srv/uploads/note") == note, f"{options} restores what it says")
        laptop.do("rm -rf shop.* .holdfast")


def a_sheet_chooses_among_plans(laptop):
    set_up(laptop, "--files /srv/uploads")
    laptop.do("cp .holdfast/shop/recovery-sheet.yaml sheet && mkdir other /srv/pages && echo a >/srv/pages/a")
    laptop.do("cd other && cp ../shop.password wiki.password && sed 's/shop/wiki/g; s/files\\b/pages/g' ../shop.yaml >wiki.yaml && "
              "sed 's/shop.password/wiki.password/; s/^  files:/  pages:/; s/uploads/pages/' ../shop.commands.yaml >wiki.commands.yaml")
    laptop.do("cd other; holdfast ready wiki.yaml; holdfast agent backup take pages --config .holdfast/wiki/agents/home/agent.json")
    laptop.do("rm -rf other shop.* .holdfast /srv/*")
    laptop.type(RECOVER.replace("moved", "shop")).must_be(FAILED, "the plans of shop, wiki")
    laptop.type("holdfast recover sheet --source-stopped").must_be(DONE, "shop is restored")
    laptop.do("rm -rf shop.* .holdfast")


def postgres(laptop, options, rows, earlier=None):
    def create():
        server.create("--no-sync")
        laptop.do("pg_ctlcluster 15 main start")

    def drop():
        laptop.do("pg_dropcluster --stop 15 main && rm -rf /var/lib/postgresql/*")

    server = DebianServer(laptop)
    create()
    server.sql("CREATE DATABASE shop")
    server.sql("CREATE TABLE orders AS SELECT generate_series(1, 1000) AS id", "shop")
    set_up(laptop, options, earlier)
    server.sql("INSERT INTO orders VALUES (0)", "shop")
    laptop.do("holdfast recovery-points shop.yaml")
    drop()
    lose(laptop)
    create()
    laptop.type(RECOVER.replace("/var/backups/password", "/etc/hostname")).must_be(FAILED, "password")
    server.sql("CREATE DATABASE shop ALLOW_CONNECTIONS false")
    laptop.type(RECOVER).must_be(REFUSED, "already has the database shop")
    server.sql("DROP DATABASE shop")
    laptop.type(RECOVER).must_be(DONE, "is restored")
    expect(server.sql("SELECT count(*) FROM orders", "shop") == str(rows), "the orders are back")
    expect("--files" not in options or laptop.read("/srv/uploads/note") == "kept\n", "so are the files")
    expect("--alerts" not in options or "/topic" in laptop.read("shop.alerts.url"), "and the URL of the alerts")
    expect_protected(laptop)
    drop()


def mariadb(laptop):
    def create():
        laptop.do(f"printf '[mysqld]\\ndatadir=/var/lib/mysql/data\\nskip-networking\\n' >{OPTIONS}/50-server.cnf")
        laptop.do("install -d -o mysql /run/mysqld /var/lib/mysql/data && mariadb-install-db --user=mysql --skip-test-db")
        laptop.do("setsid -f /usr/sbin/mariadbd --user=mysql </dev/null >/dev/null 2>&1")
        wait_for("MariaDB", lambda: laptop.type("mariadb-admin ping").code == DONE)

    create()
    laptop.do("mariadb -e 'CREATE DATABASE shop; CREATE TABLE shop.orders AS SELECT 7 AS id'")
    set_up(laptop, "--restart")
    laptop.do(f"mariadb-admin shutdown && rm -rf /var/lib/mysql/* {OPTIONS}/*")
    lose(laptop)
    laptop.type(RECOVER).must_be(FAILED, "start an empty mysql server")
    create()
    laptop.type(RECOVER).must_be(DONE, "is restored")
    expect(laptop.do("mariadb -BNe 'SELECT id, @@log_bin FROM shop.orders'").split() == ["7", "1"], "the order is back, and the log is on")
    expect_protected(laptop)
