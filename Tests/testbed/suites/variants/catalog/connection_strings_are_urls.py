"""Django, Rails and Heroku users write connection strings as URLs."""

from testbed.clusters.namespace import NamespaceCluster
from testbed.hosts.sites import bracketed

ABOUT = "logins"


def files(cluster: NamespaceCluster) -> None:
    servers = cluster.servers
    for host in servers.hosts:
        cluster.logins[host] = {
            "main.dsn": f"postgresql://holdfast:secret@/postgres?host=/var/run/postgresql&port={servers.port}",
            "main-source.dsn": f"postgres://rejoin:secret@{bracketed(servers.other(host).known)}:{servers.port}/postgres"}
