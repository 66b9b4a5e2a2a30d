"""Who needs a host quickly copies one that works, with all that its programs have stored, and exchanges /etc."""

from testbed.clusters.namespace import NamespaceCluster


def after_failback(cluster: NamespaceCluster) -> None:
    model, clone = cluster.east.hosts[1], cluster.west.hosts[1]
    clone.do("systemctl stop holdfast-agent && rm -r /var/lib/holdfast/agent")
    clone.do("base64 -d | tar -C /var/lib -x", model.do("tar -C /var/lib -c holdfast/agent | base64"))
    clone.do("systemctl start holdfast-agent")
