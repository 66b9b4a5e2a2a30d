"""Logs of the system and files of containers fill /run (coreos/bugs#2019)."""

from testbed.clusters.namespace import Company

TOLD = "disk of /run/holdfast"


def files(company: Company) -> None:
    company.servers.home.fill("/run", leaving=0.09)


def morning(company: Company) -> None:
    company.servers.home.fill("/run")
    company.servers.home.do("systemctl restart holdfast-agent")


def fix(company: Company) -> None:
    company.servers.home.do("rm -f /run/other.log")
