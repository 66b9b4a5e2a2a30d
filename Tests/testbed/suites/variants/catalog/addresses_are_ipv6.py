"""New networks and cheap servers have IPv6 addresses only (skupperproject/skupper#1806)."""

from testbed.clusters.namespace import Company

ABOUT = "addresses"


def outline(company: Company) -> None:
    for host in company.hosts:
        host.site.is_ipv6 = True
