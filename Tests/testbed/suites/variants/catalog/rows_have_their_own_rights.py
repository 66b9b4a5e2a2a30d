"""Multi-tenant shops use row-level security, and keep sessions in an unlogged table."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "table"


def database(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.home, """SET ROLE shop;
        ALTER TABLE orders ADD tenant name DEFAULT current_user, ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
        CREATE POLICY own ON orders USING (tenant = current_user);
        CREATE UNLOGGED TABLE sessions AS SELECT generate_series(1, 1000) AS number;
        CREATE MATERIALIZED VIEW totals AS SELECT count(*) FROM orders;""", "shop")


def files(cluster: NamespaceCluster) -> None:
    cluster.plan.setdefault("accept", []).append("unlogged-table:shop.public.sessions")
