"""Most guides give the standby a replication slot instead of wal_keep_size."""

from testbed.clusters.namespace import Company


def servers(company: Company) -> None:
    company.servers.set(wal_keep_size=0)
    company.servers.set(company.servers.away, primary_slot_name="west")
    company.servers.set(company.servers.home, primary_slot_name="east")


def database(company: Company) -> None:
    company.servers.sql(company.servers.home, "SELECT pg_create_physical_replication_slot('west', true)")
