"""Who has run Patroni or Pacemaker has learnt not to enable PostgreSQL's unit."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.servers.home.do(f"systemctl disable {cluster.servers.unit}")
