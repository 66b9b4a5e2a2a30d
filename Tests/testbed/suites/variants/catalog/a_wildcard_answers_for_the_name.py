"""Many zones answer every name by a wildcard, and have no record for the shop."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "record"


def hosts(cluster: NamespaceCluster) -> None:
    cluster.names.records = [one.replace("shop IN", "* IN") for one in cluster.names.records]
