"""Services for paging have errors of their own."""

from testbed.clusters.namespace import NamespaceCluster


def afternoon(cluster: NamespaceCluster) -> None:
    cluster.pager.errors = 2
