"""Who takes a dump from the standby pauses its replay, and the script dies before it goes on."""

from testbed.clusters.namespace import Company


def afternoon(company: Company) -> None:
    company.servers.sql(company.servers.away, "SELECT pg_wal_replay_pause()")
