"""A key that is copied with scp belongs to root, and the controller does not run as root."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "dns.key"
ABOUT = "key"


def files(cluster: NamespaceCluster) -> None:
    cluster.controller.do("chown root /etc/holdfast/dns.key")


def fix(cluster: NamespaceCluster) -> None:
    cluster.controller.do("chown holdfast /etc/holdfast/dns.key")
