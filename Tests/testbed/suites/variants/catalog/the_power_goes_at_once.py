"""A data centre without power takes no last order, and closes no connection."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "loss"


def outline(cluster: NamespaceCluster) -> None:
    cluster.power_fails = "at once"
