"""Busy servers write their log compressed, and in larger files."""

from testbed.clusters.namespace import Company

ABOUT = "data pieces"


def outline(company: Company) -> None:
    company.servers.creation += ["--wal-segsize=32"]


def servers(company: Company) -> None:
    company.servers.set(wal_compression="on", wal_recycle="off", wal_init_zero="off")
