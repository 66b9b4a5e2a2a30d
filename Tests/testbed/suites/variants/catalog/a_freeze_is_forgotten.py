"""A global maintenance freeze is left in place after the work is done."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "frozen"


def after_apply(cluster: NamespaceCluster) -> None:
    cluster.holdfast("freeze --reason 'network maintenance'")
