"""Who has all in Ansible replaces a host instead of repairing it, and what its agent has stored is gone."""

from testbed.clusters.namespace import Company


def afternoon(company: Company) -> None:
    company.servers.away.do("systemctl stop holdfast-agent && rm -r /var/lib/holdfast/agent /run/holdfast/agent && systemctl start holdfast-agent")
