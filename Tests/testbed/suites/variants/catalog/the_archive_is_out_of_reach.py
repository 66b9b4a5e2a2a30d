"""Archives of the log lie on a share or in a bucket, which hangs now and then (patroni/patroni#1905)."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "restart"


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(archive_mode="on", archive_command="sleep 600")
