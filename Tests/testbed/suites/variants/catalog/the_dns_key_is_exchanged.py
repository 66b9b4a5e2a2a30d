"""Who runs DNS exchanges its keys, and does not know who has a copy."""

from testbed.clusters.namespace import NamespaceCluster

TOLD = "BADSIG"
ABOUT = "key"


def morning(cluster: NamespaceCluster) -> None:
    cluster.names.make_key()
    cluster.names.host.do("systemctl reload named")


def fix(cluster: NamespaceCluster) -> None:
    cluster.copy_dns_key()
