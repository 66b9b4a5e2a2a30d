"""Regions that are joined by a VPN have less room in a packet."""

from testbed.clusters.namespace import Company
from testbed.hosts.namespace import ip


def hosts(company: Company) -> None:
    ip(*(f"link set {site.label} mtu 1280" for site in company.regions))
    for host in company.agents:
        host.serve("mtu", "/usr/sbin/ip link set eth0 mtu 1280", "oneshot")
