"""An upgrade of the package restarts the only controller."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "controller-restart"


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.controller.do("systemctl restart holdfast-controller")
