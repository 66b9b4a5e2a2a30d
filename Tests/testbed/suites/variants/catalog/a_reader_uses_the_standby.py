"""Reports run on the standby, and may hold up its replay for as long as they take."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "timeouts reader"


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(max_standby_streaming_delay=-1)


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.servers.begin_session(cluster.servers.away, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM orders;")
    cluster.servers.sql(cluster.servers.home, "UPDATE orders SET note = note; VACUUM orders;", "shop")
