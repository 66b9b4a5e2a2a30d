"""A data centre without power takes no last order, and closes no connection."""

from testbed.clusters.namespace import Company

ABOUT = "loss"


def outline(company: Company) -> None:
    company.power_fails = "at once"
