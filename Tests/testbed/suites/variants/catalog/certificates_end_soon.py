"""Certificates are valid for a year, and after eleven months no one remembers."""

from testbed.clusters.namespace import Company

TOLD = "--renew"
ABOUT = "certificates"


def files(company: Company) -> None:
    company.renew_certificate(company.servers.away, days=10)


def fix(company: Company) -> None:
    company.renew_certificate(company.servers.away)
    company.servers.away.do("systemctl reload holdfast-agent")
