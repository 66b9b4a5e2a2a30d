"""Where routes are withdrawn, packets do not vanish: each is answered at once with an error."""

from company import Company


def outline(company: Company) -> None:
    company.cut = "reject with icmpx no-route"
