"""After a bad upgrade a virtual machine is set back to the morning, all but the disk of the database."""

from testbed.clusters.namespace import Company


def morning(company: Company) -> None:
    company.servers.away.do("cp -a /var/lib/holdfast/agent /srv/snapshot")


def afternoon(company: Company) -> None:
    company.servers.away.do("systemctl restart holdfast-agent && systemctl stop holdfast-agent && rm -r /var/lib/holdfast/agent && "
                            "cp -a /srv/snapshot /var/lib/holdfast/agent && systemctl start holdfast-agent")
