"""In clouds, all hosts of a region reach the others through one NAT address."""

from testbed.clusters.namespace import NamespaceCluster
from testbed.support.programs import run


def hosts(cluster: NamespaceCluster) -> None:
    run("nft", "add table inet translation { chain out { type nat hook postrouting priority 100; tcp dport 7420 masquerade; }; }")
