"""Once a year every agent gets a new certificate, while it runs."""

from testbed.clusters.namespace import Company

ABOUT = "certificates"


def afternoon(company: Company) -> None:
    for host in company.servers.hosts:
        company.renew_certificate(host)
        host.do("systemctl reload holdfast-agent")
