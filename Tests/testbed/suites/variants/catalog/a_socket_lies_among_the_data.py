"""Container images put the server's socket in the data directory (patroni/patroni#1456)."""

from testbed.clusters.namespace import NamespaceCluster


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(unix_socket_directories=f"/var/run/postgresql, {cluster.servers.data}")
