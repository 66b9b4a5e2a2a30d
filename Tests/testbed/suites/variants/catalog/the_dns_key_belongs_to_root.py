"""A key that is copied with scp belongs to root, and the controller does not run as root."""

from testbed.clusters.namespace import Company

TOLD = "dns.key"
ABOUT = "key"


def files(company: Company) -> None:
    company.controller.do("chown root /etc/holdfast/dns.key")


def fix(company: Company) -> None:
    company.controller.do("chown holdfast /etc/holdfast/dns.key")
