"""MariaDB 11.8, with Debian's configuration, is backed up, drilled and restored, and the restore is undone."""

from testbed.suites.current.mysql import DATA, restore_and_undo

SECONDS = 50
SCHEMA = """
CREATE TABLE covers (id int PRIMARY KEY, colour vector(3) NOT NULL, VECTOR INDEX (colour));
INSERT INTO covers VALUES (1, vec_fromtext('[0.5, 0.25, 1]'));
CREATE TABLE stock (copies int) WITH SYSTEM VERSIONING;
INSERT INTO stock VALUES (9);
UPDATE stock SET copies = 8;
"""
QUERY = "SELECT vec_totext(colour) FROM covers; SELECT copies, row_start, row_end FROM stock FOR SYSTEM_TIME ALL ORDER BY 1"


def run(server):
    server.write("/etc/mysql/mariadb.conf.d/90-shop.cnf", f"[mariadbd]\ndatadir = {DATA}\ninnodb_log_file_size = 8M\n")
    server.do("mariadb-install-db --user=mysql --skip-test-db --skip-name-resolve")
    restore_and_undo(server, "MariaDB", "mariadb", "mariadbd --user=mysql", SCHEMA, QUERY)
