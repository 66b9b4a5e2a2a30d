"""A standby is delayed by an hour to protect against an accidental DROP TABLE (patroni/patroni#1402)."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.servers.set(cluster.servers.away, recovery_min_apply_delay="1h")
    cluster.servers.sql(cluster.servers.away, "SELECT pg_reload_conf()")


def during_outage(cluster: NamespaceCluster) -> None:
    cluster.servers.away.do(f"sed -i /recovery_min_apply_delay/d {cluster.servers.etc}/postgresql.conf")
    cluster.servers.sql(cluster.servers.away, "SELECT pg_reload_conf()")
