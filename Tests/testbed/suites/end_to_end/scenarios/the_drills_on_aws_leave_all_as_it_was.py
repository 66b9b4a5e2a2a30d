"""The drills of the example plan behind the strict stand-in for AWS: a rollback, and the full simulation with a database on RDS."""

import time

from testbed.clients.orders import orders
from testbed.clusters.printshop import print_on_demand
from testbed.clusters.printshop.print_on_demand import Shop, command, expect_runbook, expect_served, version
from testbed.clusters.printshop.world import World
from testbed.hosts.regions import APPLICATION, EAST, SERVING, WEST
from testbed.support.answer import expect

SECONDS = 120


def run(testbed: World) -> None:
    shop = print_on_demand.begin(testbed)
    for story in a_rollback_can_be_drilled_again_and_again, the_simulation_moves_there_and_back_and_loses_nothing:
        testbed.prove(story, shop)
    expect({version(shop, name, region) for name in ("printapp-api", "printapp-api-test") for region in SERVING} == {"3"},
           "every function has the version that it had")
    print_on_demand.expect_nothing_refused(shop)


def a_rollback_can_be_drilled_again_and_again(testbed: World, shop: Shop) -> None:
    # More often than there are older versions.
    for _ in range(3):
        command(testbed, "drill", "run", APPLICATION, "monthly-rollback")


def the_simulation_moves_there_and_back_and_loses_nothing(testbed: World, shop: Shop) -> None:
    file = shop.postgres.start_customer("customer", EAST, EAST, WEST)
    testbed.wait_for("orders to be taken", lambda: orders(file))
    since = time.time()
    command(testbed, "drill", "run", APPLICATION, "half-yearly-simulation", "--no-follow")
    expect_runbook(testbed, "simulation", since, is_disturbed=False)
    expect_runbook(testbed, "switchover", since, is_disturbed=False)
    expect_served(testbed, shop, EAST)
    testbed.wait_until_movable()
    lost = {one.number for one in orders(file)} - shop.postgres.kept(EAST)
    expect(not lost, f"no confirmed write is lost: {sorted(lost)[:5]}")
