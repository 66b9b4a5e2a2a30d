"""Hardening benchmarks set a umask that makes root's files unreadable to others."""

from testbed.clusters.namespace import NamespaceCluster


def database(cluster: NamespaceCluster) -> None:
    for host in *cluster.agents, cluster.desk:
        host.append("/etc/environment", "umask 077\n")
