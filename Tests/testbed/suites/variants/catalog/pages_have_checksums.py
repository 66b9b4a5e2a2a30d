"""Since PostgreSQL 18, and before with careful people, data have checksums, and no one sets wal_log_hints."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "hints"


def outline(cluster: NamespaceCluster) -> None:
    cluster.servers.creation += ["--data-checksums"]


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(wal_log_hints="off")
