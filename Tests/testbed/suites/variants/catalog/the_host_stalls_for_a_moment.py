"""While a snapshot is taken or a virtual machine is migrated, its programs stand still for a moment."""

import time

from testbed.clusters.namespace import NamespaceCluster

#: In seconds: longer than a fence's `limit`, and well within what is left of a lease.
STALL = 1.5


def after_failback(cluster: NamespaceCluster) -> None:
    for _ in range(2):
        cluster.servers.home.do(f"agent=$(cat /run/holdfast-agent.pid) && kill -STOP $agent && sleep {STALL} && kill -CONT $agent")
        # Until the lease is renewed. What customers meet after the last time is put down to the lost region.
        time.sleep(2)
