"""An upgrade of the package restarts each agent."""

from testbed.clusters.namespace import Company


def afternoon(company: Company) -> None:
    for host in company.agents:
        host.do("systemctl restart holdfast-agent")
