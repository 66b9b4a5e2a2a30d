"""Firewalls between regions are restarted, and end all connections that go through them."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.controller.do("ss --kill --no-header state established 'sport = :7420'")
