"""Against runaway queries and leaking pools, the whole server has timeouts (patroni/patroni#912)."""

from testbed.clusters.namespace import Company

ABOUT = "timeouts"


def files(company: Company) -> None:
    company.servers.set(statement_timeout="2s", lock_timeout="1s", idle_in_transaction_session_timeout="1s", idle_session_timeout="1s")
    for host in company.servers.hosts:
        company.servers.sql(host, "SELECT pg_reload_conf()")
    company.servers.sql(company.servers.home, "ALTER ROLE shop SET idle_session_timeout = 0")
