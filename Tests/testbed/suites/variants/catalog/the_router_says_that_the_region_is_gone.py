"""Where routes are withdrawn, packets do not vanish: each is answered at once with an error."""

from testbed.clusters.namespace import Company


def outline(company: Company) -> None:
    company.cut = "reject with icmpx no-route"
