"""Hosts reboot for a new kernel, one at a time."""

from testbed.clusters.namespace import Company


def afternoon(company: Company) -> None:
    company.witness.hosts[1].power_off()
    company.witness.hosts[1].boot()
