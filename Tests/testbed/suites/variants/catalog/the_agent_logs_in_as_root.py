"""Local connections on the database host often use peer authentication, without a password."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "logins"


def servers(cluster: NamespaceCluster) -> None:
    for host in cluster.servers.hosts:
        host.append(f"{cluster.servers.etc}/pg_ident.conf", "agents root holdfast\n")
        cluster.servers.allow(host, "local all holdfast peer map=agents")


def files(cluster: NamespaceCluster) -> None:
    for host in cluster.servers.hosts:
        cluster.logins[host]["main.dsn"] = f"port={cluster.servers.port} dbname=postgres user=holdfast"
