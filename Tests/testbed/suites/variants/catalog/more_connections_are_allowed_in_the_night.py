"""When all customers come back at once, someone raises max_connections on the new primary."""

from testbed.clusters.namespace import Company

ABOUT = "restart"


def night(company: Company) -> None:
    servers = company.servers
    with company.stopping_the_shop():
        servers.set(servers.away, max_connections=150)
        servers.away.do(f"systemctl restart {servers.unit}")
