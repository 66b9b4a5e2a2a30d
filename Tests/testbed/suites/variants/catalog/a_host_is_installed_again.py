"""Who has all in Ansible replaces a host instead of repairing it, and what its agent has stored is gone."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.servers.away.do("systemctl stop holdfast-agent && rm -r /var/lib/holdfast/agent /run/holdfast/agent && systemctl start holdfast-agent")
