"""Who has begun with IPv6, or renumbered, has records for addresses at which nothing answers."""

from testbed.clusters.namespace import Company

ABOUT = "names addresses"


def outline(company: Company) -> None:
    company.name_hosts()


def hosts(company: Company) -> None:
    for host in company.agents:
        company.names.add(host.label, f"2001:db8:dead::{host.number}")
