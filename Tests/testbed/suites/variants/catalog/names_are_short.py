"""With a DNS search list from DHCP, operators use unqualified host names."""

from testbed.clusters.namespace import NamespaceCluster
from testbed.services.bind import ZONE

ABOUT = "names record"


def outline(cluster: NamespaceCluster) -> None:
    cluster.name_hosts("")


def hosts(cluster: NamespaceCluster) -> None:
    for host in cluster.hosts:
        host.append("/etc/resolv.conf", f"search office.{ZONE} old.{ZONE} {ZONE}\noptions ndots:5\n")
