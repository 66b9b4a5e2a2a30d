"""The mount point of the data disk is owned by root."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "data"


def hosts(cluster: NamespaceCluster) -> None:
    cluster.servers.directory = "/srv/pg/main"
    for host in cluster.servers.hosts:
        host.add_disk("/srv/pg", 800)
