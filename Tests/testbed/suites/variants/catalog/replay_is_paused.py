"""Who takes a dump from the standby pauses its replay, and the script dies before it goes on."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.away, "SELECT pg_wal_replay_pause()")
