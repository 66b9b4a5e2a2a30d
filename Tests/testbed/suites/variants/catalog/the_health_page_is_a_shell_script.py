"""A health page from xinetd or netcat ends its lines as a shell does, and says no length."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "page"


def outline(cluster: NamespaceCluster) -> None:
    cluster.shop["page"] = "HTTP/1.0 200 OK\nContent-Type: text/plain\n\nok\n"
