"""Red Hat's packages, and administrators used to them, keep server logs in the data directory."""

from testbed.clusters.namespace import NamespaceCluster


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(logging_collector="on", log_directory="log", log_connections="on")
