"""Who makes roles with Terraform or Ansible leaves out the rights to single functions."""

from testbed.clusters.namespace import Company

TOLD = "pg_promote"


def database(company: Company) -> None:
    company.servers.sql(company.servers.home, "REVOKE EXECUTE ON FUNCTION pg_promote(boolean, integer) FROM holdfast")


def fix(company: Company) -> None:
    company.servers.sql(company.active, "GRANT EXECUTE ON FUNCTION pg_promote(boolean, integer) TO holdfast")
