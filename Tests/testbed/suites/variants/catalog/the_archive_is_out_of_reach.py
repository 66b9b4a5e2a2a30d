"""Archives of the log lie on a share or in a bucket, which hangs now and then (patroni/patroni#1905)."""

from testbed.clusters.namespace import Company

ABOUT = "restart"


def servers(company: Company) -> None:
    company.servers.set(archive_mode="on", archive_command="sleep 600")
