"""A script that was edited on Windows cannot start (kappataumu/letsencrypt-cloudflare-hook#4)."""

from testbed.clusters.namespace import Company

TOLD = "/srv/deploy"


def files(company: Company) -> None:
    company.add_hook("deploy", "#!/bin/sh\r\necho deployed\r\n")


def fix(company: Company) -> None:
    for host in company.servers.hosts:
        host.do("sed -i 's/\\r$//' /srv/deploy")
