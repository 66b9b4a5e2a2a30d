"""Notepad writes CRLF line endings, and may add a byte order mark."""

from testbed.clusters.namespace import NamespaceCluster


def outline(cluster: NamespaceCluster) -> None:
    cluster.editor = lambda text: "\ufeff" + text.replace("\n", "\r\n")
