"""Benchmarks for hardening let no one else read what root makes."""

from testbed.clusters.namespace import Company


def database(company: Company) -> None:
    for host in *company.agents, company.desk:
        host.append("/etc/environment", "umask 077\n")
