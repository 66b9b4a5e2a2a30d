"""A dump script pauses WAL replay on the standby, and dies before resuming it."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.away, "SELECT pg_wal_replay_pause()")
