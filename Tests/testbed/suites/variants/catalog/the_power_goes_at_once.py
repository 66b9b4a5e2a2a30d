"""A data centre that loses power accepts no final write, and closes no connection."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "loss"


def outline(cluster: NamespaceCluster) -> None:
    cluster.power_fails = "at once"
