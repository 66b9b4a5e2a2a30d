"""Standbys that were set up before PostgreSQL 10 have hot_standby off, as was the default."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "Hot standby mode is disabled"
ABOUT = "language reader restart replication"


def files(cluster: NamespaceCluster) -> None:
    cluster.servers.set(cluster.servers.away, hot_standby="off")
    cluster.servers.away.type(f"systemctl restart {cluster.servers.unit}")


def fix(cluster: NamespaceCluster) -> None:
    cluster.servers.set(cluster.servers.away, hot_standby="on")
    cluster.servers.away.do(f"systemctl restart {cluster.servers.unit}")
