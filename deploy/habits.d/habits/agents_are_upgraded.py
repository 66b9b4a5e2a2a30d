"""An upgrade of the package restarts each agent."""

from company import Company


def afternoon(company: Company) -> None:
    for host in company.agents:
        host.do("systemctl restart holdfast-agent")
