"""Teams that use Ansible reprovision a host instead of repairing it, which loses the agent's state."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.servers.away.do("systemctl stop holdfast-agent && rm -r /var/lib/holdfast/agent /run/holdfast/agent && systemctl start holdfast-agent")
