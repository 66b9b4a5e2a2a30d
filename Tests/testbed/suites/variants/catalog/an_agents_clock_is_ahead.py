"""A host without NTP drifts, and one whose hardware clock has local time is hours ahead (patroni/patroni#3560)."""

from testbed.clusters.namespace import Company


def hosts(company: Company) -> None:
    company.servers.away.set_clock("holdfast-agent", 7200)
