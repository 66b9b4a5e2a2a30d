"""Banks and governments sign their zones, and take the longest keys (PowerDNS/pdns#12182)."""

from testbed.clusters.namespace import Company

ABOUT = "policy"


def outline(company: Company) -> None:
    company.names.algorithm = "hmac-sha512"
    company.names.policy += " dnssec-policy default;"
