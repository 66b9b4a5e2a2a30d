"""By default a server keeps none of its log, and the new primary is busy while the old one is away."""

from testbed.clusters.namespace import Company

ABOUT = "pieces"


def servers(company: Company) -> None:
    company.servers.set(wal_keep_size=0, min_wal_size="32MB")


def night(company: Company) -> None:
    company.servers.sql(company.servers.away, "CREATE TABLE busy (); SELECT pg_switch_wal(); CHECKPOINT; DROP TABLE busy;" * 3)
