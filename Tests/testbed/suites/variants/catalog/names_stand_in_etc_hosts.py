"""Small companies keep names in /etc/hosts, where Debian gives a host's own name the address 127.0.1.1 (apprenda/kismatic#145)."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "names"


def outline(cluster: NamespaceCluster) -> None:
    cluster.name_hosts(".internal")


def hosts(cluster: NamespaceCluster) -> None:
    for host in cluster.hosts:
        host.append("/etc/hosts", "".join(f"{'127.0.1.1' if one is host else one.address} {one.known}\n" for one in cluster.hosts))
