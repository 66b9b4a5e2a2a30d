"""After an upgrade with pg_upgradecluster, or beside a pooler, the server listens on 5433."""

from testbed.clusters.namespace import Company


def outline(company: Company) -> None:
    company.servers.port = 5433
