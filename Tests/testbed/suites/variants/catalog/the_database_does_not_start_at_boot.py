"""Who has run Patroni or Pacemaker has learnt not to enable PostgreSQL's unit."""

from testbed.clusters.namespace import Company


def afternoon(company: Company) -> None:
    company.servers.home.do(f"systemctl disable {company.servers.unit}")
