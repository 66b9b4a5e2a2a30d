"""A name has an AAAA record beside the A record that the plan moves (Zebradil/cloudflare-dynamic-dns#9)."""

from testbed.clusters.namespace import Company
from testbed.services.bind import NAME

TOLD = "AAAA"
ABOUT = "record addresses"


def hosts(company: Company) -> None:
    company.names.add("shop", "2001:db8:1::5")


def fix(company: Company) -> None:
    company.names.update(f"delete {NAME} AAAA")
