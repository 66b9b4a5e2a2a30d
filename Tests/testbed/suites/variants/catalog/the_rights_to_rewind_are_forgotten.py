"""The replication role often has no other privileges (patroni/patroni#3685, cloudnative-pg/cloudnative-pg#2435)."""

from testbed.clusters.namespace import NamespaceCluster
from testbed.services.postgres import FOR_REWINDING

NOTIFIED = "pg_ls_dir"
ABOUT = "source"


def database(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.home, f"REVOKE EXECUTE ON FUNCTION {FOR_REWINDING} FROM rejoin")


def fix(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.active, f"GRANT EXECUTE ON FUNCTION {FOR_REWINDING} TO rejoin")
