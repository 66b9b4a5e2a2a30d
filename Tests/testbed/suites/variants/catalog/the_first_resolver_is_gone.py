"""Who has moved a resolver finds its old address in /etc/resolv.conf for years."""

from testbed.clusters.namespace import Company

ABOUT = "names resolver"


def outline(company: Company) -> None:
    company.name_hosts()


def afternoon(company: Company) -> None:
    # Those of the active region are lost with it. With five seconds for each look-up, their rejoin would take minutes.
    for host in (*company.west.hosts, *company.witness.hosts):
        host.write("/etc/resolv.conf", f"nameserver {company.outside.network[54]}\nnameserver {company.names.host.address}\n")


def night(company: Company) -> None:
    for host in (*company.west.hosts, *company.witness.hosts):
        host.write("/etc/resolv.conf", f"nameserver {company.names.host.address}\n")
