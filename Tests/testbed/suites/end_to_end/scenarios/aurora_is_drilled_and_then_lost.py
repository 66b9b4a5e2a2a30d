"""deploy/examples/aurora-payments.yaml: the quarterly drill under load, then the loss of the region."""

import time

from testbed.clients.orders import orders
from testbed.clusters.printshop import aurora
from testbed.clusters.printshop.print_on_demand import command, expect_nothing_refused
from testbed.hosts.regions import APPLICATION, EAST, WEST
from testbed.support.answer import expect

SECONDS = 150


def run(testbed):
    shop = aurora.begin(testbed, "payments")
    testbed.prove(the_drill_moves_there_and_back_and_loses_nothing, shop)
    testbed.prove(aurora.a_lost_region_fails_over_with_one_writer, shop)
    calls = aurora.control(shop, "CALLS")
    expect(calls == "switchover to us-west-2, switchover to us-east-1, failover to us-west-2", f"one request a move: {calls}")
    expect_nothing_refused(shop)


def the_drill_moves_there_and_back_and_loses_nothing(testbed, shop):
    file = shop.postgres.start_customer("customer", EAST, EAST, WEST)
    testbed.wait_for("orders to be taken", lambda: orders(file))
    shop.aws.request("FAULT", "lost SwitchoverGlobalCluster", "1")
    since = time.time()
    command(testbed, "drill", "run", APPLICATION, "quarterly", "--no-follow")
    for region in WEST, EAST:
        ended = testbed.record("execution.ended", since=since)
        expect(ended["outcome"] == "succeeded", f"the move to {region.name} succeeds: {ended}")
        expect(f"verify-ledger {region.name}" in shop.scripts, "the ledger is verified there")
        testbed.wait_for(f"the name to lead to {region.name}", lambda region=region, since=since: testbed.names.changed_to(region, since))
        since = time.time()
    testbed.wait_until_movable()
    testbed.cluster.units.kill("customer")
    lost = {one.number for one in orders(file)} - shop.postgres.kept(EAST)
    expect(not lost, f"no confirmed write is lost: {sorted(lost)[:5]}")
