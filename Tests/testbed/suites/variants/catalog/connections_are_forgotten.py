"""Firewalls between regions are restarted, and end all connections that go through them."""

from testbed.clusters.namespace import Company


def afternoon(company: Company) -> None:
    company.controller.do("ss --kill --no-header state established 'sport = :7420'")
