"""Hosts reboot for a new kernel, one at a time."""

from company import Company


def afternoon(company: Company) -> None:
    company.witness.hosts[1].power_off()
    company.witness.hosts[1].boot()
