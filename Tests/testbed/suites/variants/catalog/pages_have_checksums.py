"""Data checksums are on (the default since PostgreSQL 18, opt-in before), so wal_log_hints is not set."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "hints"


def outline(cluster: NamespaceCluster) -> None:
    cluster.servers.creation += ["--data-checksums"]


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(wal_log_hints="off")
