"""Busy servers use WAL compression and larger segments."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "data pieces"


def outline(cluster: NamespaceCluster) -> None:
    cluster.servers.creation += ["--wal-segsize=32"]


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(wal_compression="on", wal_recycle="off", wal_init_zero="off")
