"""A new host is cloned from a working one, including its state, and only /etc is replaced."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    model, clone = cluster.east.hosts[1], cluster.west.hosts[1]
    clone.do("systemctl stop holdfast-agent && rm -r /var/lib/holdfast/agent")
    clone.do("base64 -d | tar -C /var/lib -x", model.do("tar -C /var/lib -c holdfast/agent | base64"))
    clone.do("systemctl start holdfast-agent")
