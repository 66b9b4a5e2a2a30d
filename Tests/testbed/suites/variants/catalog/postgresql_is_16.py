"""Ubuntu 24.04 has PostgreSQL 16."""

from testbed.clusters.namespace import Company

ABOUT = "version language"


def outline(company: Company) -> None:
    company.servers.use_version(16)
