"""People who are woken restart what they can reach."""

from testbed.clusters.namespace import Company

ABOUT = "controller-restart controller-disk"


def night(company: Company) -> None:
    for host in *company.west.hosts, *company.witness.hosts:
        host.do("systemctl restart holdfast-agent")
    company.controller.do("systemctl restart holdfast-controller")
