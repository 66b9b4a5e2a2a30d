"""PostgreSQL's own package repository installs version 18."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "version language"


def outline(cluster: NamespaceCluster) -> None:
    cluster.servers.use_version(18)
