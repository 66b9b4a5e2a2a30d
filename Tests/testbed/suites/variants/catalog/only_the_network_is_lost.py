"""After a cut cable all programs of the region are still running when it is back."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "loss"


def outline(cluster: NamespaceCluster) -> None:
    cluster.power_fails = "never"
