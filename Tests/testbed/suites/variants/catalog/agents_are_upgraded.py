"""An upgrade of the package restarts each agent."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    for host in cluster.agents:
        host.do("systemctl restart holdfast-agent")
