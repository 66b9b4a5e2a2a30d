"""Java's application servers commit in two phases, and forget the second when they crash."""

from testbed.clusters.namespace import Company

ABOUT = "locks"


def servers(company: Company) -> None:
    company.servers.set(max_prepared_transactions=10)


def afternoon(company: Company) -> None:
    company.servers.sql(company.servers.home, "BEGIN; INSERT INTO orders VALUES ('prepared'); PREPARE TRANSACTION 'tm-1';", "shop")
