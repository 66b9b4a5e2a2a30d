"""A VPN between regions lowers the MTU."""

from testbed.clusters.namespace import NamespaceCluster
from testbed.hosts.sites import ip


def hosts(cluster: NamespaceCluster) -> None:
    ip(*(f"link set {site.label} mtu 1280" for site in cluster.regions))
    for host in cluster.agents:
        host.serve("mtu", "/usr/sbin/ip link set eth0 mtu 1280", "oneshot")
