"""People paste the address of a page as their browser shows it."""

from testbed.clusters.namespace import Company

ABOUT = "url"


def files(company: Company) -> None:
    company.plan["checks"]["web"]["with"]["url"] = "{{region.endpoints.web}}/zustand/münchen?für=alle"
