"""An upgrade of the package restarts each agent."""

from testbed.clusters.namespace import NamespaceCluster


def afternoon(cluster: NamespaceCluster) -> None:
    for host in cluster.agents:
        host.do("systemctl restart holdfast-agent")
