"""After a bad upgrade a virtual machine is set back to the morning, all but the disk of the database."""

from testbed.clusters.namespace import NamespaceCluster


def morning(cluster: NamespaceCluster) -> None:
    cluster.servers.away.do("cp -a /var/lib/holdfast/agent /srv/snapshot")


def afternoon(cluster: NamespaceCluster) -> None:
    cluster.servers.away.do("systemctl restart holdfast-agent && systemctl stop holdfast-agent && rm -r /var/lib/holdfast/agent && "
                            "cp -a /srv/snapshot /var/lib/holdfast/agent && systemctl start holdfast-agent")
