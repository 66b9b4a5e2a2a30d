"""Large shops partition their orders, and use server-assigned IDs and generated columns."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "table"


def database(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.home, """SET ROLE shop; DROP TABLE orders;
        CREATE TABLE orders (id text PRIMARY KEY, note text, number bigint GENERATED ALWAYS AS IDENTITY,
                             size int GENERATED ALWAYS AS (length(note)) STORED) PARTITION BY HASH (id);
        CREATE TABLE "Orders 0" PARTITION OF orders FOR VALUES WITH (MODULUS 2, REMAINDER 0);
        CREATE TABLE "Orders 1" PARTITION OF orders FOR VALUES WITH (MODULUS 2, REMAINDER 1);
        CREATE UNLOGGED TABLE sessions AS SELECT 1 AS id;""", "shop")


def files(cluster: NamespaceCluster) -> None:
    cluster.plan.setdefault("accept", []).append("unlogged-table:shop.public.sessions")
