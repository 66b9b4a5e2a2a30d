"""Change data capture tools such as Debezium read from a logical slot on the primary."""

from testbed.clusters.namespace import NamespaceCluster


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(wal_level="logical")


def database(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.home, "CREATE PUBLICATION everything FOR ALL TABLES;"
                                              "SELECT pg_create_logical_replication_slot('debezium', 'pgoutput');", "shop")


def files(cluster: NamespaceCluster) -> None:
    cluster.plan.setdefault("accept", []).append("replication-stops:debezium")
