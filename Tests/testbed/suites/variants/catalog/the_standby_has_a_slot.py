"""Most guides give the standby a replication slot instead of wal_keep_size."""

from testbed.clusters.namespace import NamespaceCluster


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(wal_keep_size=0)
    cluster.servers.set(cluster.servers.away, primary_slot_name="west")
    cluster.servers.set(cluster.servers.home, primary_slot_name="east")


def database(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.home, "SELECT pg_create_physical_replication_slot('west', true)")
