"""A firewall between regions restarts, and drops all established connections."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.controller.do("ss --kill --no-header state established 'sport = :7420'")
