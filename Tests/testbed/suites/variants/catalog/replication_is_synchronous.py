"""Shops that cannot afford to lose an order use synchronous replication."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "replication"


def files(cluster: NamespaceCluster) -> None:
    servers = cluster.servers
    servers.set(servers.home, synchronous_standby_names=f'"{servers.version}/main"')
    servers.sql(servers.home, "SELECT pg_reload_conf()")
