"""Who freezes everything for some maintenance goes home when that is done."""

from testbed.clusters.namespace import Company

TOLD = "frozen"


def morning(company: Company) -> None:
    company.holdfast("freeze --reason 'network maintenance'")
