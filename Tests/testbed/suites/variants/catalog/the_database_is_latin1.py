"""Databases from before 2005 still have their old encoding."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "language logins"


def outline(cluster: NamespaceCluster) -> None:
    cluster.servers.creation += ["--encoding", "LATIN1", "--locale", "C"]
