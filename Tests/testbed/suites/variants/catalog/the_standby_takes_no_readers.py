"""Standbys that were set up before PostgreSQL 10 have hot_standby off, as was the default."""

from testbed.clusters.namespace import Company

TOLD = "Hot standby mode is disabled"
ABOUT = "language reader restart replication"


def files(company: Company) -> None:
    company.servers.set(company.servers.away, hot_standby="off")
    company.servers.away.type(f"systemctl restart {company.servers.unit}")


def fix(company: Company) -> None:
    company.servers.set(company.servers.away, hot_standby="on")
    company.servers.away.do(f"systemctl restart {company.servers.unit}")
