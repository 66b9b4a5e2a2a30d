"""A controller in a small virtual machine has no one who looks at its clock."""

from testbed.clusters.namespace import Company

TOLD = "synchronise"
ABOUT = "key"


def files(company: Company) -> None:
    company.controller.set_clock("holdfast-controller", 180)


def fix(company: Company) -> None:
    company.controller.set_clock("holdfast-controller", 0)
    company.controller.do("systemctl restart holdfast-controller")
