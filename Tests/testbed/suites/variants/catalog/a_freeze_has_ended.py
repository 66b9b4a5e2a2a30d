"""Freezes get an expiry, so that they cannot be forgotten."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.holdfast("freeze shop --for 2s --reason 'migration'")
