"""Roles created with Terraform or Ansible often lack grants on individual functions."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "pg_promote"


def database(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.home, "REVOKE EXECUTE ON FUNCTION pg_promote(boolean, integer) FROM holdfast")


def fix(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.active, "GRANT EXECUTE ON FUNCTION pg_promote(boolean, integer) TO holdfast")
