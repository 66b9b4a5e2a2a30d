"""New networks and cheap servers have IPv6 addresses only (skupperproject/skupper#1806)."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "addresses"


def outline(cluster: NamespaceCluster) -> None:
    for host in cluster.hosts:
        host.site.is_ipv6 = True
