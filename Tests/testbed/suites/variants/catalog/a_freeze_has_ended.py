"""Who knows that freezes are forgotten gives each an end."""

from testbed.clusters.namespace import Company


def afternoon(company: Company) -> None:
    company.holdfast("freeze shop --for 2s --reason 'migration'")
