"""A session is left idle in a transaction."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "timeouts"


def after_apply(cluster: NamespaceCluster) -> None:
    cluster.servers.begin_session(cluster.servers.home, "BEGIN; INSERT INTO orders VALUES ('never confirmed');")
