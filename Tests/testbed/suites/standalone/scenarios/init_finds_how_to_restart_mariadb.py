"""A MariaDB without a unit and on its own socket is backed up, drilled and restored, with no hand-written line."""

from testbed.support import programs
from testbed.support.answer import DONE, USAGE, expect
from testbed.support.claims import wait_for

SECONDS = 60
SERVER = "--no-defaults --user=mysql --datadir=/var/backups/mysql/data --innodb-log-file-size=8M"
SOCKET = "/var/backups/mysql/socket"
SQL = f"mariadb --no-defaults --socket={SOCKET} -BNe"


def run(laptop):
    programs.run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/var/backups")
    laptop.user = "root"
    laptop.do(f"install -d -o mysql /var/backups/mysql && mariadb-install-db {SERVER} --skip-test-db --skip-name-resolve")
    laptop.do(f"setsid -f /usr/sbin/mariadbd {SERVER} --socket={SOCKET} --skip-networking </dev/null >/dev/null 2>&1")
    wait_for("MariaDB", lambda: laptop.type(f"{SQL} 'DO 0'").code == DONE)
    laptop.do(f"{SQL} 'CREATE DATABASE shop; CREATE TABLE shop.orders AS SELECT 7 AS id'")
    laptop.do("mkdir -m 700 /var/backups/mysql/data/lost+found")
    init = f"holdfast init --repository /var/backups/shop --allow-local --mysql-socket {SOCKET}"
    laptop.type(f"{init} --database shop").must_be(USAGE, "whole server")
    laptop.type(init).must_be(DONE, "passed a drill")
    expect("systemctl" not in laptop.read("shop.commands.yaml"), "a restore cannot stop another server")
    laptop.do(f"{SQL} 'UPDATE shop.orders SET id = 0'")
    laptop.do("holdfast run shop.yaml restore")
    expect(laptop.do(f"{SQL} 'SELECT id FROM shop.orders'").strip() == "7", "the restarted server has the restored data")
