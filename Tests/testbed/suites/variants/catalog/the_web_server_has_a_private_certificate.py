"""Inside a company, web servers have certificates that only it trusts."""

from testbed.clusters.namespace import Company

ABOUT = "url"


def files(company: Company) -> None:
    pair, company.shop["certificate"] = company.make_certificate(), "/etc/ssl/shop.pem"
    for host in company.agents:
        host.write("/etc/ssl/shop.pem", pair, 0o600)
        host.write("/etc/ssl/shop.crt", pair[pair.index("-----BEGIN CERTIFICATE"):])
    for host in company.servers.hosts:
        endpoints = company.plan["regions"][host.site.name]["endpoints"]
        endpoints["secure"] = endpoints["web"].replace("http:", "https:")
    company.plan["checks"]["web"]["with"] = {"url": "{{region.endpoints.secure}}/health", "trust_file": "/etc/ssl/shop.crt"}
