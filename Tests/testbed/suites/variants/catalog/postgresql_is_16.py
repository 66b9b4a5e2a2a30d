"""Ubuntu 24.04 has PostgreSQL 16."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "version language"


def outline(cluster: NamespaceCluster) -> None:
    cluster.servers.use_version(16)
