"""An earlier point-in-time recovery has left its recovery target in the configuration."""

from testbed.clusters.namespace import NamespaceCluster


def files(cluster: NamespaceCluster) -> None:
    cluster.servers.set(cluster.servers.home, recovery_target_time="2020-02-02 02:02:02+00", recovery_target_action="promote",
                        recovery_target_timeline="current")
