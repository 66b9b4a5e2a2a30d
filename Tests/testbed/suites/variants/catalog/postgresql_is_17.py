"""Debian 13 has PostgreSQL 17."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "version language"


def outline(cluster: NamespaceCluster) -> None:
    cluster.servers.use_version(17)
