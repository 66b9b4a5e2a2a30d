"""Generated passwords contain quotes, spaces, backslashes and dollar signs."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "logins"


def outline(cluster: NamespaceCluster) -> None:
    cluster.servers.password = "a'b \"c\\d $e:%f=#ü"
