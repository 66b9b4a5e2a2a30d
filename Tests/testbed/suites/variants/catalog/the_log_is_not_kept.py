"""By default a server retains no extra WAL, and the new primary is busy while the old one is down."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "pieces"


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(wal_keep_size=0, min_wal_size="32MB")


def during_outage(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.away, "CREATE TABLE busy (); SELECT pg_switch_wal(); CHECKPOINT; DROP TABLE busy;" * 3)
