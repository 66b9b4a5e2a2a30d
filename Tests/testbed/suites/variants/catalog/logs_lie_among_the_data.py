"""Red Hat's packages, and many who have learnt there, have the server keep its logs in the data directory."""

from testbed.clusters.namespace import Company


def servers(company: Company) -> None:
    company.servers.set(logging_collector="on", log_directory="log", log_connections="on")
