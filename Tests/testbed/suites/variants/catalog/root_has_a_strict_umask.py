"""Benchmarks for hardening let no one else read what root makes."""

from testbed.clusters.namespace import NamespaceCluster


def database(cluster: NamespaceCluster) -> None:
    for host in *cluster.agents, cluster.desk:
        host.append("/etc/environment", "umask 077\n")
