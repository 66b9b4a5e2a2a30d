"""Everybody's disk under the database fills up one day (patroni/patroni#1732)."""

from testbed.clusters.namespace import Company

TOLD = "disk of /var/lib/postgresql"
ABOUT = "data"


def hosts(company: Company) -> None:
    company.servers.home.add_disk("/var/lib/postgresql", 800, "postgres")


def files(company: Company) -> None:
    company.servers.home.fill("/var/lib/postgresql", leaving=0.09)


def fix(company: Company) -> None:
    company.servers.home.do("rm /var/lib/postgresql/other.log")
