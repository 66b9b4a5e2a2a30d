"""Where routes are withdrawn, packets do not vanish: each is answered at once with an error."""

from testbed.clusters.namespace import NamespaceCluster


def outline(cluster: NamespaceCluster) -> None:
    cluster.cut = "reject with icmpx no-route"
