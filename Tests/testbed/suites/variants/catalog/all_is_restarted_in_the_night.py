"""During an outage, the on-call restarts everything that is reachable."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "controller-restart controller-disk"


def during_outage(cluster: NamespaceCluster) -> None:
    for host in *cluster.west.hosts, *cluster.witness.hosts:
        host.do("systemctl restart holdfast-agent")
    cluster.controller.do("systemctl restart holdfast-controller")
