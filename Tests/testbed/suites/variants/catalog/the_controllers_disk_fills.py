"""On the controller's small host, logs and data share a disk (hashicorp/consul#665)."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "filling up"
# The agent of that host has its state on the same disk.
PAGED = "the disk of /var/lib/holdfast"
ABOUT = "controller-disk"


def hosts(cluster: NamespaceCluster) -> None:
    cluster.controller.add_disk("/var/lib/holdfast", 200)
    cluster.controller.fill("/var/lib/holdfast", leaving=0.09)


def fix(cluster: NamespaceCluster) -> None:
    cluster.controller.do("rm /var/lib/holdfast/other.log")
