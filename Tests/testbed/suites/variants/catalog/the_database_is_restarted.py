"""Unattended upgrades restart PostgreSQL."""

from testbed.clusters.namespace import Company

ABOUT = "reader"


def afternoon(company: Company) -> None:
    servers = company.servers
    servers.away.do(f"systemctl restart {servers.unit}")
