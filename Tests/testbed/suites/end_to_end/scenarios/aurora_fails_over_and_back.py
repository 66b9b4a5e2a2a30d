"""deploy/examples/aurora-orders.yaml: the region is lost, Aurora rebuilds the old primary, and an operator fails back."""

import time

from testbed.clusters.printshop import aurora
from testbed.clusters.printshop.print_on_demand import by_hand, command, expect_nothing_refused
from testbed.hosts import network
from testbed.hosts.regions import APPLICATION, EAST, WEST
from testbed.support.answer import expect

SECONDS = 150


def run(testbed):
    shop = aurora.begin(testbed, "orders")
    aurora.control(shop, "SET", WEST.name, '{"BackupRetentionPeriod": 1}')
    testbed.wait_for("ready to name the weaker protection",
                     lambda: "--backup-retention-period 7" in testbed.operate("ready", APPLICATION).text)
    # The lost region cannot be scaled down.
    testbed.prove(aurora.a_lost_region_fails_over_with_one_writer, shop, "succeededWithFailures")
    testbed.prove(the_failback_waits_for_the_rebuild_and_loses_nothing, shop)
    expect(aurora.control(shop, "CALLS") == "failover to us-west-2, switchover to us-east-1", "each move was requested once")
    expect_nothing_refused(shop)


def the_failback_waits_for_the_rebuild_and_loses_nothing(testbed, shop):
    shop.aws.request("FAULT", f"region {EAST.name}", "0")
    network.join(EAST)
    testbed.wait_until_connected()
    testbed.wait_for("the old primary to be refused as a target", lambda: "rejoin" in str(testbed.denials()))
    aurora.control(shop, "RECOVER")
    expect("rds:unplanned-global-failover-" in by_hand(testbed, EAST, "database", "rejoin", "main"),
           "the rejoin names the snapshot")
    testbed.wait_until_movable()
    since, written = time.time(), shop.postgres.kept(WEST)
    command(testbed, "switchover", APPLICATION)
    aurora.expect_served(testbed, shop, EAST, since)
    expect(shop.postgres.kept(EAST) == written, "the east has the west's orders, and none of its diverged ones")
    testbed.wait_until_movable()
