"""In large companies /etc/environment names a proxy, and only that knows the names outside."""

from testbed.clusters.namespace import Company


def files(company: Company) -> None:
    company.plan["communications"]["channels"]["on-call"]["with"]["url"] = "http://alerts.example.net/pages"
    for host in (*company.agents, company.desk):
        host.set_variables(http_proxy=company.pager_url, https_proxy=company.pager_url, no_proxy="localhost")
