"""Upgrades restart the name server, too."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.names.host.do("systemctl restart named; until dig +short +tries=1 +time=1 @localhost example.com SOA | grep -q hostmaster; do sleep 0.05; done")
