"""Hardening guides disable IPv6 (etcd-io/etcd#5691)."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "addresses"


def hosts(cluster: NamespaceCluster) -> None:
    for host in cluster.agents:
        host.write("/srv/no-ipv6", "echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6\n")
        host.serve("sysctl", "/bin/sh /srv/no-ipv6", "oneshot")
