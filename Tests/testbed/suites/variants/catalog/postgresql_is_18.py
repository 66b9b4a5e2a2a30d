"""Who installs from PostgreSQL's own repository gets 18."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "version language"


def outline(cluster: NamespaceCluster) -> None:
    cluster.servers.use_version(18)
