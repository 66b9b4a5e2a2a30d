"""Server-wide timeouts guard against runaway queries and leaking pools (patroni/patroni#912)."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "timeouts"


def files(cluster: NamespaceCluster) -> None:
    cluster.servers.set(statement_timeout="2s", lock_timeout="1s", idle_in_transaction_session_timeout="1s", idle_session_timeout="1s")
    for host in cluster.servers.hosts:
        cluster.servers.sql(host, "SELECT pg_reload_conf()")
    cluster.servers.sql(cluster.servers.home, "ALTER ROLE shop SET idle_session_timeout = 0")
