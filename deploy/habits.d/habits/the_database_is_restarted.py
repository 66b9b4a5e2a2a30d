"""Unattended upgrades restart PostgreSQL."""

from company import Company

ABOUT = "reader"


def afternoon(company: Company) -> None:
    servers = company.servers
    servers.away.do(f"systemctl restart {servers.unit}")
