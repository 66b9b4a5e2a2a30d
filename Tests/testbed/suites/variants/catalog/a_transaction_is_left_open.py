"""Somebody has typed BEGIN, and gone to lunch."""

from testbed.clusters.namespace import Company

ABOUT = "timeouts"


def morning(company: Company) -> None:
    company.servers.begin_session(company.servers.home, "BEGIN; INSERT INTO orders VALUES ('never confirmed');")
