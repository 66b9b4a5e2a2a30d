"""Who mounts a disk for the data leaves its top directory to root."""

from testbed.clusters.namespace import Company

ABOUT = "data"


def hosts(company: Company) -> None:
    company.servers.directory = "/srv/pg/main"
    for host in company.servers.hosts:
        host.add_disk("/srv/pg", 800)
