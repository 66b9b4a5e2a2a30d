"""Networks die slowly: the link between the regions goes some seconds before the rest."""

import time

from testbed.clusters.namespace import Company
from testbed.support.programs import run

# A controller that starts after the link has gone cannot know the loss, and rightly says that the shop is not ready.
ABOUT = "replication controller-restart"


def afternoon(company: Company) -> None:
    run("nft", "add table inet link { chain through { type filter hook forward priority 0; iifname east oifname west "
               f"tcp sport {company.servers.port} drop; }}; }}")
    time.sleep(2)


def night(company: Company) -> None:
    run("nft", "delete table inet link")
