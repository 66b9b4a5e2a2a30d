"""Former Patroni or Pacemaker users leave PostgreSQL's unit disabled."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.servers.home.do(f"systemctl disable {cluster.servers.unit}")
