"""Who runs DNS exchanges its keys, and does not know who has a copy."""

from testbed.clusters.namespace import Company

TOLD = "BADSIG"
ABOUT = "key"


def morning(company: Company) -> None:
    company.names.make_key()
    company.names.host.do("systemctl reload named")


def fix(company: Company) -> None:
    company.copy_dns_key()
