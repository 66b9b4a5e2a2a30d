"""After an upgrade with pg_upgradecluster, or beside a pooler, the server listens on 5433."""

from testbed.clusters.namespace import NamespaceCluster


def outline(cluster: NamespaceCluster) -> None:
    cluster.servers.port = 5433
