"""Shops that cannot afford to lose an order use synchronous replication."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "replication"
# After a failback no write is confirmed until the other side has rejoined.
PAGED = "wait for a synchronous standby"
EACH_MOVE = True


def files(cluster: NamespaceCluster) -> None:
    servers = cluster.servers
    servers.set(servers.home, synchronous_standby_names=f'"{servers.version}/main"')
    servers.sql(servers.home, "SELECT pg_reload_conf()")
    cluster.plan.setdefault("accept", []).extend(["synchronous-lapsed:main", "server-misconfigured:main.synchronous_standby_names"])
