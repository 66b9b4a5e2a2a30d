"""System logs and container files fill /run (coreos/bugs#2019)."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "disk of /run/holdfast"


def files(cluster: NamespaceCluster) -> None:
    cluster.servers.home.fill("/run", leaving=0.09)


def after_apply(cluster: NamespaceCluster) -> None:
    cluster.servers.home.fill("/run")
    cluster.servers.home.do("systemctl restart holdfast-agent")


def fix(cluster: NamespaceCluster) -> None:
    cluster.servers.home.do("rm -f /run/other.log")
