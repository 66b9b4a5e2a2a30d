"""Every database disk eventually fills up (patroni/patroni#1732)."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "disk of /var/lib/postgresql"
ABOUT = "data"


def hosts(cluster: NamespaceCluster) -> None:
    cluster.servers.home.add_disk("/var/lib/postgresql", 800, "postgres")


def files(cluster: NamespaceCluster) -> None:
    cluster.servers.home.fill("/var/lib/postgresql", leaving=0.09)


def fix(cluster: NamespaceCluster) -> None:
    cluster.servers.home.do("rm /var/lib/postgresql/other.log")
