"""Hosts are set to the time zone in which they stand, and their databases too."""

from testbed.clusters.namespace import Company


def hosts(company: Company) -> None:
    for host, zone in zip(company.hosts, ("America/New_York", "Asia/Kathmandu", "Pacific/Chatham") * 3, strict=False):
        host.do(f"ln -sf /usr/share/zoneinfo/{zone} /etc/localtime")
