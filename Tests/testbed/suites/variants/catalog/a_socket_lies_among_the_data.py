"""Images for containers put the server's socket into the data directory (patroni/patroni#1456)."""

from testbed.clusters.namespace import Company


def servers(company: Company) -> None:
    company.servers.set(unix_socket_directories=f"/var/run/postgresql, {company.servers.data}")
