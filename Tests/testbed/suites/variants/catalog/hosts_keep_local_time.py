"""Hosts and their databases use the local time zone."""

from testbed.clusters.namespace import NamespaceCluster


def hosts(cluster: NamespaceCluster) -> None:
    for host, zone in zip(cluster.hosts, ("America/New_York", "Asia/Kathmandu", "Pacific/Chatham") * 3, strict=False):
        host.do(f"ln -sf /usr/share/zoneinfo/{zone} /etc/localtime")
