"""Debezium and its like read the primary's changes through a logical slot."""

from testbed.clusters.namespace import Company


def servers(company: Company) -> None:
    company.servers.set(wal_level="logical")


def database(company: Company) -> None:
    company.servers.sql(company.servers.home, "CREATE PUBLICATION everything FOR ALL TABLES;"
                                              "SELECT pg_create_logical_replication_slot('debezium', 'pgoutput');", "shop")
