"""Most companies know their hosts by name: in certificates, plans and connection strings."""

from testbed.clusters.namespace import Company

ABOUT = "names"


def outline(company: Company) -> None:
    company.name_hosts()
