"""When routes are withdrawn, packets are rejected at once instead of being dropped silently."""

from testbed.clusters.namespace import NamespaceCluster


def outline(cluster: NamespaceCluster) -> None:
    cluster.cut = "reject with icmpx no-route"
