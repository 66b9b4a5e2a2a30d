"""Java application servers use two-phase commit, and orphan prepared transactions when they crash."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "locks"


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(max_prepared_transactions=10)


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.home, "BEGIN; INSERT INTO orders VALUES ('prepared'); PREPARE TRANSACTION 'tm-1';", "shop")
