"""Backup tools that run as a user of their own read the data by its group."""

from testbed.clusters.namespace import Company


def outline(company: Company) -> None:
    company.servers.creation += ["--allow-group-access"]
