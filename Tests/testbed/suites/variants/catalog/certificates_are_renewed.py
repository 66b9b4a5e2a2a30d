"""Once a year every agent gets a new certificate, while it runs."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "certificates"


def after_failback(cluster: NamespaceCluster) -> None:
    for host in cluster.servers.hosts:
        cluster.renew_certificate(host)
        host.do("systemctl reload holdfast-agent")
