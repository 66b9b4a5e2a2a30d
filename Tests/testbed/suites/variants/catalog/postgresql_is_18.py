"""Who installs from PostgreSQL's own repository gets 18."""

from testbed.clusters.namespace import Company

ABOUT = "version language"


def outline(company: Company) -> None:
    company.servers.use_version(18)
