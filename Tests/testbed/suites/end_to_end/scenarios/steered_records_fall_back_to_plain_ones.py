"""Plain records replace steered ones on command, and when Route 53's health checks do not follow a move."""

import time

from testbed.clusters.printshop import print_on_demand
from testbed.clusters.printshop.print_on_demand import Shop, command
from testbed.clusters.printshop.world import World
from testbed.hosts.regions import APPLICATION, EAST, GROUP, WEST, Region
from testbed.support.answer import expect

SECONDS = 330


def wait_for_token(testbed: World, epoch: int, region: Region) -> None:
    ending = f"epoch={epoch};region={region.name}"
    testbed.wait(f"the token {ending}", 360, lambda: testbed.token().endswith(ending))


def is_reported(testbed: World) -> bool:
    return "has plain records instead of steered ones" in testbed.operate("incidents").text


def an_adoption_steers_them_again(testbed: World, region: Region) -> None:
    testbed.wait_for("the page about the fallback", lambda: is_reported(testbed))
    testbed.wait_for("the adoption", testbed.adopt)
    wait_for_token(testbed, 0, region)
    testbed.wait_for("the end of the incident", lambda: not is_reported(testbed))


def an_operator_falls_back(testbed: World) -> None:
    command(testbed, "dns", "fallback", APPLICATION, GROUP)
    wait_for_token(testbed, 1, EAST)


def a_move_falls_back(testbed: World, shop: Shop) -> None:
    testbed.wait_until_movable()
    since = time.time()
    shop.aws.request("FAULT", "stuck", "1000000")
    command(testbed, "switchover", APPLICATION, "--no-follow")
    wait_for_token(testbed, 2, WEST)
    print_on_demand.expect_runbook(testbed, "switchover", since, is_disturbed=False)
    expect(testbed.writers.open == [WEST.name], "the target takes the orders")
    shop.aws.request("FAULT", "stuck", "0")


def run(testbed: World) -> None:
    shop = print_on_demand.begin(testbed)
    testbed.prove(an_operator_falls_back)
    testbed.prove(an_adoption_steers_them_again, EAST)
    testbed.prove(a_move_falls_back, shop)
    testbed.prove(an_adoption_steers_them_again, WEST)
    print_on_demand.expect_nothing_refused(shop)
