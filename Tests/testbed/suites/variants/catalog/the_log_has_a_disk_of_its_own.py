"""Tuned servers have pg_wal on a separate disk (patroni/patroni#1817)."""

from testbed.clusters.namespace import NamespaceCluster


def hosts(cluster: NamespaceCluster) -> None:
    for host in cluster.servers.hosts:
        host.add_disk("/srv/log", 800, "postgres")
    cluster.servers.creation += ["--waldir", "/srv/log/wal"]
    cluster.servers.copying += ["--waldir", "/srv/log/wal"]
