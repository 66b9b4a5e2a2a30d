"""Careful administrators make the role of a monitoring tool read-only (patroni/patroni#912)."""

from testbed.clusters.namespace import Company


def database(company: Company) -> None:
    company.servers.sql(company.servers.home, "ALTER ROLE holdfast SET default_transaction_read_only = on;"
                                              "ALTER ROLE rejoin SET default_transaction_read_only = on;")
