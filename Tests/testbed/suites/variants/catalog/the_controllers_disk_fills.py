"""The small host of the controller has its logs on the same disk (hashicorp/consul#665)."""

from testbed.clusters.namespace import Company

TOLD = "filling up"
# The agent of that host has its state on the same disk.
PAGED = "the disk of /var/lib/holdfast"
ABOUT = "controller-disk"


def hosts(company: Company) -> None:
    company.controller.add_disk("/var/lib/holdfast", 200)
    company.controller.fill("/var/lib/holdfast", leaving=0.09)


def fix(company: Company) -> None:
    company.controller.do("rm /var/lib/holdfast/other.log")
