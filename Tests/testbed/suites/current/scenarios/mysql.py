"""Oracle's MySQL 8.4 is backed up, drilled and restored, and the restore is undone."""

from testbed.hosts.host import overlay
from testbed.suites.current.mysql import DATA, SOCKET, restore_and_undo

SECONDS = 90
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
