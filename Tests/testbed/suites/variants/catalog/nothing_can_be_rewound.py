"""Who has set up replication years ago has neither checksums nor wal_log_hints."""

from testbed.clusters.namespace import Company

ABOUT = "hints"


def servers(company: Company) -> None:
    company.servers.set(wal_log_hints="off")
