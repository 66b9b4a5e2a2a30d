"""Notepad ends lines its own way, and may put a mark before the first."""

from testbed.clusters.namespace import NamespaceCluster


def outline(cluster: NamespaceCluster) -> None:
    cluster.editor = lambda text: "\ufeff" + text.replace("\n", "\r\n")
