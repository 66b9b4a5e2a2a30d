"""Automatic renewal is off, and after eleven months no one remembers."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "--renew"
ABOUT = "certificates"


def files(cluster: NamespaceCluster) -> None:
    cluster.controller.do("rm /etc/holdfast/issuer.crt")
    cluster.renew_certificate(cluster.servers.away, days=10)


def fix(cluster: NamespaceCluster) -> None:
    cluster.renew_certificate(cluster.servers.away)
    cluster.servers.away.do("systemctl reload holdfast-agent")
