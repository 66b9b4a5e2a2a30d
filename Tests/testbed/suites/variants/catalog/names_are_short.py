"""Whose hosts get a search list by DHCP types names without their domain."""

from testbed.clusters.namespace import Company
from testbed.services.bind import ZONE

ABOUT = "names record"


def outline(company: Company) -> None:
    company.name_hosts("")


def hosts(company: Company) -> None:
    for host in company.hosts:
        host.append("/etc/resolv.conf", f"search office.{ZONE} old.{ZONE} {ZONE}\noptions ndots:5\n")
