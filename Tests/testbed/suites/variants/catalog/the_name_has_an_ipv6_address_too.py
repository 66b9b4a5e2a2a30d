"""A name has an AAAA record beside the A record that the plan moves (Zebradil/cloudflare-dynamic-dns#9)."""

from testbed.clusters.namespace import NamespaceCluster
from testbed.services.bind import NAME

NOTIFIED = "AAAA"
ABOUT = "record addresses"


def hosts(cluster: NamespaceCluster) -> None:
    cluster.names.add("shop", "2001:db8:1::5")


def fix(cluster: NamespaceCluster) -> None:
    cluster.names.update(f"delete {NAME} AAAA")
