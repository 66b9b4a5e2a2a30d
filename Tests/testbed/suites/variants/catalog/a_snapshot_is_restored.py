"""After a bad upgrade, a VM is reverted to the morning's snapshot, except for the database disk."""

from testbed.clusters.namespace import NamespaceCluster


def after_apply(cluster: NamespaceCluster) -> None:
    cluster.servers.away.do("cp -a /var/lib/holdfast/agent /srv/snapshot")


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.servers.away.do("systemctl restart holdfast-agent && systemctl stop holdfast-agent && rm -r /var/lib/holdfast/agent && "
                            "cp -a /srv/snapshot /var/lib/holdfast/agent && systemctl start holdfast-agent")
