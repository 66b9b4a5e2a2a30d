"""Services for paging have errors of their own."""

from testbed.clusters.namespace import Company


def afternoon(company: Company) -> None:
    company.pager.refusals = 2
