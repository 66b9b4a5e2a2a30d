"""Most companies use host names in certificates, plans and connection strings."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "names"


def outline(cluster: NamespaceCluster) -> None:
    cluster.name_hosts()
