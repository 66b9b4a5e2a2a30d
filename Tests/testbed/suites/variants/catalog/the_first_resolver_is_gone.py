"""A resolver's old address stays in /etc/resolv.conf for years."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "names resolver"


def outline(cluster: NamespaceCluster) -> None:
    cluster.name_hosts()


def after_failback(cluster: NamespaceCluster) -> None:
    # Those of the active region are lost with it. With five seconds for each look-up, their rejoin would take minutes.
    for host in (*cluster.west.hosts, *cluster.witness.hosts):
        host.write("/etc/resolv.conf", f"nameserver {cluster.outside.network[54]}\nnameserver {cluster.names.host.address}\n")


def during_outage(cluster: NamespaceCluster) -> None:
    for host in (*cluster.west.hosts, *cluster.witness.hosts):
        host.write("/etc/resolv.conf", f"nameserver {cluster.names.host.address}\n")
