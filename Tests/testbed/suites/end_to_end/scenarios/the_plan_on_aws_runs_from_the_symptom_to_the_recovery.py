"""The example plan behind the strict stand-in for AWS: everything for which it is made goes wrong, and is repaired.

Requests are throttled all the time, and in each runbook an agent dies.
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
