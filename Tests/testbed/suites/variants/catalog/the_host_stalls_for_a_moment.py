"""A VM pauses briefly during a snapshot or a live migration."""

import time

from testbed.clusters.namespace import NamespaceCluster

#: In seconds: longer than a fence's `limit`, and well within what is left of a lease.
STALL = 1.5


def after_failback(cluster: NamespaceCluster) -> None:
    for _ in range(2):
        cluster.servers.home.do(f"agent=$(cat /run/holdfast-agent.pid) && kill -STOP $agent && sleep {STALL} && kill -CONT $agent")
        # Wait for the lease renewal. Client errors after the last stall are attributed to the lost region.
        time.sleep(2)
