"""A health endpoint served by xinetd or netcat has LF line endings and no Content-Length."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "page"


def outline(cluster: NamespaceCluster) -> None:
    cluster.shop["page"] = "HTTP/1.0 200 OK\nContent-Type: text/plain\n\nok\n"
