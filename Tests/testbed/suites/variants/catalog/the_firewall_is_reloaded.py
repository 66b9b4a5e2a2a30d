"""Ansible and Puppet load the packet filter again at every run, and Debian's file for it begins with `flush ruleset`."""

from testbed.clusters.namespace import Company

ABOUT = "firewall"


def afternoon(company: Company) -> None:
    host = company.servers.home
    host.do("nft flush ruleset")
    # Until then the guide promises nothing.
    company.wait("the fence to be there again", lambda: "holdfast" in host.type("nft list tables", is_noted=False).text)
