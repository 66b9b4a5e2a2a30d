"""Zones that came from Windows have names in capitals, and a time to live of an hour."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "record"


def hosts(cluster: NamespaceCluster) -> None:
    cluster.names.records = [one.replace("shop IN", "SHOP 3600 IN") for one in cluster.names.records]
