"""Backup tools that run as a user of their own read the data by its group."""

from testbed.clusters.namespace import NamespaceCluster


def outline(cluster: NamespaceCluster) -> None:
    cluster.servers.creation += ["--allow-group-access"]
