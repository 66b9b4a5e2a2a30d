"""Hosts reboot for a new kernel, one at a time."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.witness.hosts[1].power_off()
    cluster.witness.hosts[1].boot()
