"""Many zones answer every name by a wildcard, and have no record for the shop."""

from testbed.clusters.namespace import Company

ABOUT = "record"


def hosts(company: Company) -> None:
    company.names.records = [one.replace("shop IN", "* IN") for one in company.names.records]
