"""PostgreSQL 18 and a directory are backed up with restic, drilled and restored, and the restore is undone."""

from testbed.services.postgres import DebianServer
from testbed.suites.current.versions import expect_version

SECONDS = 50
# Virtual columns, uuidv7(), temporal keys and named NOT NULL constraints are new in PostgreSQL 18.
SCHEMA = """
CREATE TABLE orders (
    id uuid PRIMARY KEY DEFAULT uuidv7(), net int CONSTRAINT has_price NOT NULL, gross int GENERATED ALWAYS AS (net + 7) VIRTUAL);
INSERT INTO orders (net) SELECT generate_series(1, 500);
CREATE TABLE offers (items int4range, valid daterange, PRIMARY KEY (items, valid WITHOUT OVERLAPS));
INSERT INTO offers VALUES ('[1,10)', '[2026-03-01,2026-04-01)');
CREATE ROLE app;
GRANT SELECT ON orders, offers TO app;
"""
STATE = """
SET ROLE app;
SELECT count(*), sum(gross), md5(array_agg(id ORDER BY id)::text) FROM orders;
TABLE offers;
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE connamespace = 'public'::regnamespace ORDER BY 1;
"""


def run(server):
    postgres = DebianServer(server, version=18)
    postgres.create("--no-sync")
    server.do("pg_ctlcluster 18 main start")
    expect_version("PostgreSQL", postgres.sql("SHOW server_version"))
    postgres.sql("CREATE DATABASE shop")
    postgres.sql(SCHEMA, "shop")
    server.do("mkdir uploads && seq 1000 >uploads/invoice && echo cover >uploads/picture && chown www-data uploads/picture")

    def state():
        return postgres.sql(STATE, "shop"), server.do("stat -c '%n %U %a' uploads/* && sha256sum uploads/*")

    def damage():
        postgres.sql("DELETE FROM orders WHERE net % 2 = 0", "shop")
        server.do("rm uploads/picture && echo damaged | tee uploads/invoice uploads/stray")

    server.init("--database shop --files uploads")
    server.drill_restore_and_undo(state, damage)
