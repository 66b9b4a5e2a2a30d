"""An upgrade of the package restarts the only controller."""

from testbed.clusters.namespace import Company

ABOUT = "controller-restart"


def afternoon(company: Company) -> None:
    company.controller.do("systemctl restart holdfast-controller")
