"""Roles from before PostgreSQL 14 still have passwords of the old kind."""

from testbed.clusters.namespace import Company

ABOUT = "logins"


def servers(company: Company) -> None:
    company.servers.set(password_encryption="md5")
    for host in company.servers.hosts:
        host.do(f"sed -i s/scram-sha-256/md5/ {company.servers.etc}/pg_hba.conf")
