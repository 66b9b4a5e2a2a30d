"""Services for paging have errors of their own."""

from company import Company


def afternoon(company: Company) -> None:
    company.pager.refusals = 2
