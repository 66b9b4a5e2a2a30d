"""Standalone `init` restarts MariaDB for its binary log only if it may. One more command then restores a chosen second."""

import time

from testbed.support import programs
from testbed.support.answer import DONE, expect
from testbed.support.claims import wait_for

SECONDS = 150
WORLD = "testbed.suites.standalone.laptop:Laptop"
INIT = "holdfast init --repository /var/backups/shop --allow-local --application shop --backup-only"
OPTIONS = "/etc/mysql/mariadb.conf.d"


def run(laptop):
    def sql(statements):
        return laptop.do(f"mariadb -BNe '{statements}'").strip()

    for place in OPTIONS, "/var/lib/mysql", "/var/backups", "/run":
        programs.run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", place)
    laptop.user = "root"
    laptop.do(f"printf '[mysqld]\\ndatadir=/var/lib/mysql/data\\nskip-networking\\n' >{OPTIONS}/50-server.cnf")
    laptop.do("install -d -o mysql /run/mysqld /var/lib/mysql/data && mariadb-install-db --user=mysql --skip-test-db")
    laptop.do("setsid -f /usr/sbin/mariadbd --user=mysql </dev/null >/dev/null 2>&1")
    wait_for("MariaDB", lambda: laptop.type("mariadb-admin ping").code == DONE)
    sql("CREATE DATABASE shop; CREATE TABLE shop.stores (balance FLOAT)")

    laptop.type(INIT).must_be(DONE, "no point-in-time recovery", "--restart")
    expect(sql("SELECT @@log_bin") == "0", "the server is not restarted unasked")
    laptop.do("rm shop.yaml shop.commands.yaml")
    laptop.type(f"{INIT} --restart").must_be(DONE, "restarted the server", "any second")
    laptop.type(INIT).must_be(DONE, "any second")

    sql("INSERT shop.stores VALUES (1234567)")
    second = int(time.time()) + 1
    wait_for("the next second", lambda: time.time() >= second)
    sql("DROP DATABASE shop")
    laptop.do(f"holdfast run shop.yaml restore --input to={time.strftime('%FT%TZ', time.gmtime(second))}")
    expect(sql("SELECT CAST(balance AS DOUBLE) FROM shop.stores") == "1234567", "the last write before that second is back")
    laptop.type("holdfast schedule run shop.yaml").must_be(DONE, "took main-")
    laptop.type("holdfast drill run shop.yaml weekly").must_be(DONE, "passed")
