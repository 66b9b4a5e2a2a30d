"""A password from a generator has quotes, blanks, backslashes and dollars."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "logins"


def outline(cluster: NamespaceCluster) -> None:
    cluster.servers.password = "a'b \"c\\d $e:%f=#ü"
