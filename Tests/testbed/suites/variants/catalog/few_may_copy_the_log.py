"""Old guides allow only one WAL sender per standby."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "restart senders"


def files(cluster: NamespaceCluster) -> None:
    cluster.servers.set(cluster.servers.home, max_wal_senders=1)
    cluster.servers.home.do(f"systemctl restart {cluster.servers.unit}")
