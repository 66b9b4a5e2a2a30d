"""Cross-region replication uses TLS with certificate verification."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "logins version"


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.use_certificate(cluster.make_certificate())
