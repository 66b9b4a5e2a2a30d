"""What the scenarios of MySQL and MariaDB share."""

from testbed.suites.current.server import Server
from testbed.suites.current.versions import expect_version
from testbed.support.answer import DONE, expect
from testbed.support.claims import wait_for

#: A switch renames the data directory, so that cannot be the mount point itself.
DATA = "/var/lib/mysql/data"
SOCKET = "/run/mysqld/mysqld.sock"
SCHEMA = """
CREATE DATABASE shop;
USE shop;
CREATE TABLE orders (id int PRIMARY KEY, item varchar(40), details json);
INSERT INTO orders WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 500)
    SELECT n, concat('Grüße ', n), json_object('copies', n) FROM numbers;
CREATE VIEW totals AS SELECT count(*) AS orders, sum(crc32(concat(id, item, details))) AS digest FROM orders;
CREATE PROCEDURE report() SELECT * FROM totals;
CREATE ROLE clerk;
GRANT SELECT, DELETE, EXECUTE ON shop.* TO clerk;
CREATE USER app@localhost IDENTIFIED BY 'example';
GRANT clerk TO app@localhost;
"""


def restore_and_undo(server: Server, product: str, client: str, start: str, schema: str, query: str) -> None:
    """`start` runs the server in the foreground. `schema` adds what only this product has, and `query` reads that."""
    server.do(f"install -d -o mysql -g mysql /run/mysqld && setsid -f {start} </dev/null >>server.log 2>&1")
    client = f"{client} --socket={SOCKET} --default-character-set=utf8mb4 --batch --skip-column-names"
    wait_for(product, lambda: server.type(client, "DO 0", is_noted=False).code == DONE)
    expect_version(product, server.do(client, "SELECT version()"))
    server.do(client, SCHEMA + schema)

    def as_application(statements: str) -> str:
        return server.do(f"MYSQL_PWD=example {client} --user=app", f"SET ROLE clerk; USE shop; {statements}")

    expect(as_application("CALL report()").startswith("500\t"), "the application reads its orders")
    server.init("--mysql")
    server.drill_restore_and_undo(lambda: as_application(f"CALL report(); {query}"),
                                  lambda: as_application("DELETE FROM orders WHERE id % 2 = 0"))
