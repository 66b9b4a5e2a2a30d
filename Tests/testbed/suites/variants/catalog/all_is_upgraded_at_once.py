"""Ansible upgrades all hosts in parallel, so agents restart while the controller is down."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "a failover may wait"
ABOUT = "controller-restart controller-disk"


def files(cluster: NamespaceCluster) -> None:
    cluster.plan["detection"]["lease"] = cluster.plan["detection"]["lease"] | {"handover": "40s"}


def after_apply(cluster: NamespaceCluster) -> None:
    cluster.wait("the shop to serve", lambda: cluster.customer.is_served(cluster.active, 0))
    cluster.controller.do("systemctl stop holdfast-controller")
    cluster.servers.home.do("systemctl restart holdfast-agent")
    cluster.controller.do("systemctl start holdfast-controller")
