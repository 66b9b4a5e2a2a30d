"""Many firewalls allow DNS only over UDP."""

from testbed.clusters.namespace import NamespaceCluster
from testbed.support.programs import run

NOTIFIED = "over TCP"


def hosts(cluster: NamespaceCluster) -> None:
    run("nft", "add table inet dns { chain through { type filter hook forward priority 0; tcp dport 53 drop; }; }")


def fix(cluster: NamespaceCluster) -> None:
    run("nft", "delete table inet dns")
