"""Since PostgreSQL 18, and before with careful people, data have checksums, and no one sets wal_log_hints."""

from testbed.clusters.namespace import Company

ABOUT = "hints"


def outline(company: Company) -> None:
    company.servers.creation += ["--data-checksums"]


def servers(company: Company) -> None:
    company.servers.set(wal_log_hints="off")
