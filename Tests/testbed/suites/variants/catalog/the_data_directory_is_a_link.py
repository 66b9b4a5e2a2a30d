"""Who has moved the data to a larger disk leaves a link at the old place (canonical/postgresql-k8s-operator#1444)."""

from testbed.clusters.namespace import Company

ABOUT = "data"


def hosts(company: Company) -> None:
    for host in company.servers.hosts:
        host.add_disk("/srv/large", 800, "postgres")


def servers(company: Company) -> None:
    data = company.servers.data
    for host in company.servers.hosts:
        host.do(f"mv {data} /srv/large/main && ln -s /srv/large/main {data}")
