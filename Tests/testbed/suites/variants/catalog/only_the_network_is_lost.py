"""When a network outage ends, all of the region's processes are still running."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "loss"


def outline(cluster: NamespaceCluster) -> None:
    cluster.power_fails = "never"
