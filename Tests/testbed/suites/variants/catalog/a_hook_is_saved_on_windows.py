"""A script that was edited on Windows cannot start (kappataumu/letsencrypt-cloudflare-hook#4)."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "/srv/deploy"


def files(cluster: NamespaceCluster) -> None:
    cluster.add_hook("deploy", "#!/bin/sh\r\necho deployed\r\n")


def fix(cluster: NamespaceCluster) -> None:
    for host in cluster.servers.hosts:
        host.do("sed -i 's/\\r$//' /srv/deploy")
