"""The login that only a rejoin needs goes unused for months, and is missed in a password rotation (patroni/patroni#2581)."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "password authentication failed"
ABOUT = "logins language source"


def files(cluster: NamespaceCluster) -> None:
    cluster.logins[cluster.servers.home]["main-source.dsn"] += " password=old"


def fix(cluster: NamespaceCluster) -> None:
    cluster.logins[cluster.servers.home] = cluster.servers.logins(cluster.servers.home)
    cluster.reload_agents()
