"""Older replication setups have neither data checksums nor wal_log_hints."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "hints"


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(wal_log_hints="off")
