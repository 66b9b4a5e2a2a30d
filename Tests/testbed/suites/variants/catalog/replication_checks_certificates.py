"""Between regions, servers speak TLS and check each other's certificates."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "logins version"


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.use_certificate(cluster.make_certificate())
