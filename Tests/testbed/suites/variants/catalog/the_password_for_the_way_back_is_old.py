"""The login that only a rejoin needs is not used for months, and missed when passwords are changed (patroni/patroni#2581)."""

from testbed.clusters.namespace import Company

TOLD = "password authentication failed"
ABOUT = "logins language source"


def files(company: Company) -> None:
    company.logins[company.servers.home]["main-source.dsn"] += " password=old"


def fix(company: Company) -> None:
    company.logins[company.servers.home] = company.servers.logins(company.servers.home)
    company.reload_agents()
