"""Small companies keep names in /etc/hosts, where Debian gives a host's own name the address 127.0.1.1 (apprenda/kismatic#145)."""

from testbed.clusters.namespace import Company

ABOUT = "names"


def outline(company: Company) -> None:
    company.name_hosts(".internal")


def hosts(company: Company) -> None:
    for host in company.hosts:
        host.append("/etc/hosts", "".join(f"{'127.0.1.1' if one is host else one.address} {one.known}\n" for one in company.hosts))
