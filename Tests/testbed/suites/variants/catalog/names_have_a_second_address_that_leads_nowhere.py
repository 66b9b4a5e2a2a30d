"""A partial IPv6 rollout or a renumbering leaves DNS records for unreachable addresses."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "names addresses"


def outline(cluster: NamespaceCluster) -> None:
    cluster.name_hosts()


def hosts(cluster: NamespaceCluster) -> None:
    for host in cluster.agents:
        cluster.names.add(host.label, f"2001:db8:dead::{host.number}")
