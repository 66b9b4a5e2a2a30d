"""Old guides allow as many senders of the log as there are standbys."""

from testbed.clusters.namespace import Company

ABOUT = "restart senders"


def files(company: Company) -> None:
    company.servers.set(company.servers.home, max_wal_senders=1)
    company.servers.home.do(f"systemctl restart {company.servers.unit}")
