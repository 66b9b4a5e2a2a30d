"""The example plan against the strict stand-in for AWS: every incident that it covers occurs, and is repaired.

Requests are throttled throughout, and an agent is killed in each runbook.
"""

from testbed.clusters.printshop import print_on_demand
from testbed.clusters.printshop.aws_incidents import STORIES
from testbed.clusters.printshop.world import World

SECONDS = 780


def run(testbed: World) -> None:
    shop = print_on_demand.begin(testbed)
    for story in STORIES:
        testbed.prove(story, shop)
    print_on_demand.expect_nothing_refused(shop)
