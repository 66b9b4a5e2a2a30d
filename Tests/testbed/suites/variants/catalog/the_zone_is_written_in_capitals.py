"""Zones migrated from Windows have uppercase names and a one-hour TTL."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "record"


def hosts(cluster: NamespaceCluster) -> None:
    cluster.names.records = [one.replace("shop IN", "SHOP 3600 IN") for one in cluster.names.records]
