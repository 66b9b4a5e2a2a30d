"""Who comes from Django, Rails or Heroku writes a connection string as a URL."""

from testbed.clusters.namespace import Company
from testbed.hosts.namespace import bracketed

ABOUT = "logins"


def files(company: Company) -> None:
    servers = company.servers
    for host in servers.hosts:
        company.logins[host] = {
            "main.dsn": f"postgresql://holdfast:secret@/postgres?host=/var/run/postgresql&port={servers.port}",
            "main-source.dsn": f"postgres://rejoin:secret@{bracketed(servers.other(host).known)}:{servers.port}/postgres"}
