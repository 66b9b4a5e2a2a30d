"""Hosts with a German locale have localized messages, dates and numbers."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "language"


def hosts(cluster: NamespaceCluster) -> None:
    cluster.desk.do("localedef --no-archive -i de_DE -f UTF-8 de_DE.UTF-8")
    for host in cluster.hosts:
        host.set_variables(LANG="de_DE.UTF-8", LANGUAGE="de")
