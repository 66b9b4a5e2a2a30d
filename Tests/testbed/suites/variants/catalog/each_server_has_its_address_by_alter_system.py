"""Who tunes with ALTER SYSTEM has settings for one host alone in postgresql.auto.conf, such as its own addresses."""

from testbed.clusters.namespace import Company

ABOUT = "names restart"


def files(company: Company) -> None:
    for host in company.servers.hosts:
        company.servers.sql(host, f"ALTER SYSTEM SET listen_addresses = '127.0.0.1,{host.address}'")
        host.do(f"systemctl restart {company.servers.unit}")
