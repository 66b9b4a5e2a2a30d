"""No one monitors the clock of the controller's small VM."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "synchronise"
ABOUT = "key"


def files(cluster: NamespaceCluster) -> None:
    cluster.controller.set_clock("holdfast-controller", 180)


def fix(cluster: NamespaceCluster) -> None:
    cluster.controller.set_clock("holdfast-controller", 0)
    cluster.controller.do("systemctl restart holdfast-controller")
