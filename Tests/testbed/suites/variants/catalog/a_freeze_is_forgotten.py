"""Who freezes everything for some maintenance goes home when that is done."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "frozen"


def after_apply(cluster: NamespaceCluster) -> None:
    cluster.holdfast("freeze --reason 'network maintenance'")
