"""Between regions, servers speak TLS and check each other's certificates."""

from testbed.clusters.namespace import Company

ABOUT = "logins version"


def servers(company: Company) -> None:
    company.servers.use_certificate(company.make_certificate())
