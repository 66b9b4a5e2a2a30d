"""After a bad upgrade a virtual machine is set back to the morning, all but the disk of the database."""

from testbed.clusters.namespace import NamespaceCluster


def after_apply(cluster: NamespaceCluster) -> None:
    cluster.servers.away.do("cp -a /var/lib/holdfast/agent /srv/snapshot")


def after_failback(cluster: NamespaceCluster) -> None:
    cluster.servers.away.do("systemctl restart holdfast-agent && systemctl stop holdfast-agent && rm -r /var/lib/holdfast/agent && "
                            "cp -a /srv/snapshot /var/lib/holdfast/agent && systemctl start holdfast-agent")
