"""Ansible upgrades all hosts side by side, so agents are restarted while the controller is down."""

from testbed.clusters.namespace import Company

TOLD = "a failover may wait"
ABOUT = "controller-restart controller-disk"


def files(company: Company) -> None:
    company.plan["detection"]["lease"] = company.plan["detection"]["lease"] | {"handover": "40s"}


def morning(company: Company) -> None:
    company.wait("the shop to serve", lambda: company.customer.is_served(company.active, 0))
    company.controller.do("systemctl stop holdfast-controller")
    company.servers.home.do("systemctl restart holdfast-agent")
    company.controller.do("systemctl start holdfast-controller")
