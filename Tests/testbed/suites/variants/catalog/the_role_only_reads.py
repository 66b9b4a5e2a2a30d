"""Careful administrators make the role of a monitoring tool read-only (patroni/patroni#912)."""

from testbed.clusters.namespace import NamespaceCluster


def database(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.home, "ALTER ROLE holdfast SET default_transaction_read_only = on;"
                                              "ALTER ROLE rejoin SET default_transaction_read_only = on;")
