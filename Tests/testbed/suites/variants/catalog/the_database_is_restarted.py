"""Unattended upgrades restart PostgreSQL."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "reader"


def after_failback(cluster: NamespaceCluster) -> None:
    servers = cluster.servers
    servers.away.do(f"systemctl restart {servers.unit}")
