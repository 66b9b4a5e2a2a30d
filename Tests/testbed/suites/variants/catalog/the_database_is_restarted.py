"""Unattended upgrades restart PostgreSQL."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "reader"


def afternoon(cluster: NamespaceCluster) -> None:
    servers = cluster.servers
    servers.away.do(f"systemctl restart {servers.unit}")
