"""Debian 13 has PostgreSQL 17."""

from company import Company

ABOUT = "version language"


def outline(company: Company) -> None:
    company.servers.use_version(17)
