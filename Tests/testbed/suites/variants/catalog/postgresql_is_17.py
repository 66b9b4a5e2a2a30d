"""Debian 13 has PostgreSQL 17."""

from testbed.clusters.namespace import Company

ABOUT = "version language"


def outline(company: Company) -> None:
    company.servers.use_version(17)
