"""A host without NTP drifts, and one whose hardware clock has local time is hours ahead (patroni/patroni#3560)."""

from testbed.clusters.namespace import NamespaceCluster


def hosts(cluster: NamespaceCluster) -> None:
    cluster.servers.away.set_clock("holdfast-agent", 7200)
