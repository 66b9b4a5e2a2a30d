"""On the database's own host many log in by the user of the system, without a password."""

from testbed.clusters.namespace import Company

ABOUT = "logins"


def servers(company: Company) -> None:
    for host in company.servers.hosts:
        host.append(f"{company.servers.etc}/pg_ident.conf", "agents root holdfast\n")
        company.servers.allow(host, "local all holdfast peer map=agents")


def files(company: Company) -> None:
    for host in company.servers.hosts:
        company.logins[host]["main.dsn"] = f"port={company.servers.port} dbname=postgres user=holdfast"
