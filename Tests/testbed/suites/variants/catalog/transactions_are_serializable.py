"""Who handles money makes every transaction serializable."""

from testbed.clusters.namespace import Company


def database(company: Company) -> None:
    company.servers.sql(company.servers.home, "ALTER ROLE holdfast SET default_transaction_isolation = serializable;"
                                              "ALTER ROLE rejoin SET default_transaction_isolation = serializable;"
                                              "ALTER ROLE shop SET default_transaction_isolation = serializable;")
