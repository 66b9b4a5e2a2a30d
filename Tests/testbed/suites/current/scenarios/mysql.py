"""Oracle's MySQL 8.4 is backed up, drilled and restored, and the restore is undone. A chosen second is restored from a clone and from a dump."""

import time

from testbed.hosts.host import overlay
from testbed.suites.current.mysql import DATA, SOCKET, restore_and_undo
from testbed.support.answer import DONE, expect
from testbed.support.claims import wait_for

SECONDS = 200
SCHEMA = """
CREATE TABLE covers (id int PRIMARY KEY, colours json, cost int INVISIBLE, KEY ((cast(colours AS unsigned ARRAY))));
INSERT INTO covers (id, colours, cost) VALUES (1, '[3, 5]', 12);
SET PERSIST wait_timeout = 1234;
"""
QUERY = "SELECT id, cost, @@global.wait_timeout FROM covers WHERE 5 MEMBER OF (colours)"


def run(server):
    # Holdfast prefers MariaDB's programs if they are installed.
    overlay("/usr", server.directory / "usr", "/usr")
    server.do("rm -r /usr/bin/maria* /usr/sbin/maria* /usr/bin/mysql* /usr/sbin/mysql* /usr/bin/my_print_defaults /etc/mysql")
    server.do("ln -s /opt/mysql/bin/mysql* /opt/mysql/bin/my_print_defaults /usr/bin")
    server.write("/etc/my.cnf", f"[mysqld]\nuser = mysql\ndatadir = {DATA}\nsocket = {SOCKET}\nmysqlx = OFF\n")
    server.do("mysqld --initialize-insecure")
    restore_and_undo(server, "MySQL", "mysql", "mysqld", SCHEMA, QUERY)

    def sql(statements):
        return server.do(f"mysql --socket={SOCKET} --batch --skip-column-names shop", statements).strip()

    def restore_a_second(plan, table):
        sql(f"INSERT {table} VALUES (1); INSERT marks VALUES ('{plan}')")
        second = int(time.time()) + 1
        wait_for("the next second", lambda: time.time() >= second)
        sql(f"DELETE FROM {table}; DELETE FROM marks")
        server.do(f"holdfast run {plan}.yaml restore --input to={time.strftime('%FT%TZ', time.gmtime(second))}")
        expect(sql(f"SELECT count(*) FROM {table}, marks WHERE plan = '{plan}'") == "1", "the writes in the log are back")

    sql("CREATE TABLE marks (plan text); CREATE TABLE cloned (id int)")
    server.do("holdfast agent backup take main --config .holdfast/shop/agents/home/agent.json")
    restore_a_second("shop", "cloned")
    sql("CREATE TABLE plain (id int) ENGINE = MyISAM")
    init = "holdfast init --application dumped --repository /var/backups/dumped --allow-local --backup-only --mysql"
    server.type(init).must_be(DONE, "chose dumps", "any second")
    restore_a_second("dumped", "plain")
