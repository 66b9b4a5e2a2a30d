"""Networks fail gradually: the link between the regions drops seconds before the rest."""

import time

from testbed.clusters.namespace import NamespaceCluster
from testbed.support.programs import run

# A controller that starts after the link has gone cannot know the loss, and rightly says that the shop is not ready.
ABOUT = "replication controller-restart"


def after_failback(cluster: NamespaceCluster) -> None:
    run("nft", "add table inet link { chain through { type filter hook forward priority 0; iifname east oifname west "
               f"tcp sport {cluster.servers.port} drop; }}; }}")
    time.sleep(2)


def during_outage(cluster: NamespaceCluster) -> None:
    run("nft", "delete table inet link")
