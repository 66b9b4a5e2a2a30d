"""After a cut cable all programs of the region are still running when it is back."""

from testbed.clusters.namespace import Company

ABOUT = "loss"


def outline(company: Company) -> None:
    company.power_fails = "never"
