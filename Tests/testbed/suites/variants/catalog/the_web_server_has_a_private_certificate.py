"""Internal web servers have certificates that are not publicly trusted."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "url"


def files(cluster: NamespaceCluster) -> None:
    pair, cluster.shop["certificate"] = cluster.make_certificate(), "/etc/ssl/shop.pem"
    for host in cluster.agents:
        host.write("/etc/ssl/shop.pem", pair, 0o600)
        host.write("/etc/ssl/shop.crt", pair[pair.index("-----BEGIN CERTIFICATE"):])
    for host in cluster.servers.hosts:
        endpoints = cluster.plan["regions"][host.site.name]["endpoints"]
        endpoints["secure"] = endpoints["web"].replace("http:", "https:")
    cluster.plan["checks"]["web"]["with"] = {"url": "{{region.endpoints.secure}}/health", "trust_file": "/etc/ssl/shop.crt"}
