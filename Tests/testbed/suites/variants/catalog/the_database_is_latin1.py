"""Databases from before 2005 still have their old encoding."""

from testbed.clusters.namespace import Company

ABOUT = "language logins"


def outline(company: Company) -> None:
    company.servers.creation += ["--encoding", "LATIN1", "--locale", "C"]
