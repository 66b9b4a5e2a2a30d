"""To save money the standby has a smaller host, and lower settings."""

from testbed.clusters.namespace import NamespaceCluster


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(cluster.servers.away, shared_buffers="4MB", work_mem="1MB", max_wal_size="96MB")
