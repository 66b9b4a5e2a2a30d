"""While the old region is away, the next release changes the tables."""

from testbed.clusters.namespace import Company

ABOUT = "timeouts locks"


def night(company: Company) -> None:
    company.servers.sql(company.servers.away, "ALTER TABLE orders ADD coupon text NOT NULL DEFAULT ''; VACUUM FULL orders; CHECKPOINT", "shop")
