"""Financial applications make every transaction serializable."""

from testbed.clusters.namespace import NamespaceCluster


def database(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.home, "ALTER ROLE holdfast SET default_transaction_isolation = serializable;"
                                              "ALTER ROLE rejoin SET default_transaction_isolation = serializable;"
                                              "ALTER ROLE shop SET default_transaction_isolation = serializable;")
