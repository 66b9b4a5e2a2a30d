"""Administrators set PGDATA, PGPORT and the like for all, for another cluster than this one."""

from testbed.clusters.namespace import Company


def files(company: Company) -> None:
    for host in company.servers.hosts:
        host.set_variables(PGDATA="/srv/other", PGPORT="5499", PGDATABASE="other", PGDATESTYLE="German", PGTZ="Asia/Tokyo")
