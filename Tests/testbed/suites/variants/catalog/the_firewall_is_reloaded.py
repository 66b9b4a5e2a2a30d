"""Ansible and Puppet reload the firewall on every run, and Debian's nftables.conf begins with `flush ruleset`."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "firewall"


def after_failback(cluster: NamespaceCluster) -> None:
    host = cluster.servers.home
    host.do("nft flush ruleset")
    cluster.wait("the fence to be there again", lambda: "holdfast" in host.type("nft list tables", is_noted=False).text)
