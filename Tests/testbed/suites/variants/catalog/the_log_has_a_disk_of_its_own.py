"""People who tune PostgreSQL put pg_wal on a disk of its own (patroni/patroni#1817)."""

from testbed.clusters.namespace import Company


def hosts(company: Company) -> None:
    for host in company.servers.hosts:
        host.add_disk("/srv/log", 800, "postgres")
    company.servers.creation += ["--waldir", "/srv/log/wal"]
    company.servers.copying += ["--waldir", "/srv/log/wal"]
