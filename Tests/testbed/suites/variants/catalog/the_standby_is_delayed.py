"""Against a mistaken DROP TABLE some keep the standby an hour behind (patroni/patroni#1402)."""

from testbed.clusters.namespace import Company


def afternoon(company: Company) -> None:
    company.servers.set(company.servers.away, recovery_min_apply_delay="1h")
    company.servers.sql(company.servers.away, "SELECT pg_reload_conf()")


def night(company: Company) -> None:
    company.servers.away.do(f"sed -i /recovery_min_apply_delay/d {company.servers.etc}/postgresql.conf")
    company.servers.sql(company.servers.away, "SELECT pg_reload_conf()")
