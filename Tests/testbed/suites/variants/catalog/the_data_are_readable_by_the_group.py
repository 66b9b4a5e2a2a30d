"""Backup tools that run as their own user need group access to the data directory."""

from testbed.clusters.namespace import NamespaceCluster


def outline(cluster: NamespaceCluster) -> None:
    cluster.servers.creation += ["--allow-group-access"]
