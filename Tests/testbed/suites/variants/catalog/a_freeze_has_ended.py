"""Who knows that freezes are forgotten gives each an end."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.holdfast("freeze shop --for 2s --reason 'migration'")
