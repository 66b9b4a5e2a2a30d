"""When all customers come back at once, someone raises max_connections on the new primary."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "restart"


def during_outage(cluster: NamespaceCluster) -> None:
    servers = cluster.servers
    with cluster.stopping_the_shop():
        servers.set(servers.away, max_connections=150)
        servers.away.do(f"systemctl restart {servers.unit}")
