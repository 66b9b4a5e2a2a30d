"""Every incident that the example plan for AWS covers, from the symptom to the recovery."""

import time

from testbed.clusters.printshop.print_on_demand import Shop, by_hand, command, distribution, expect_runbook, expect_served, version
from testbed.clusters.printshop.world import World
from testbed.hosts.regions import APPLICATION, EAST, WEST
from testbed.services.aws_account import BUCKETS, INSTANCES, KEYS, STATIC, measure
from testbed.support.answer import expect
from testbed.support.programs import run


def an_operator_rolls_back_what_no_check_has_seen(testbed: World, shop: Shop) -> None:
    command(testbed, "run", APPLICATION, "application-failure", "--dry-run")
    expect(version(shop, "printapp-api") == "3", "a dry run changes nothing")
    command(testbed, "run", APPLICATION, "application-failure")
    expect(version(shop, "printapp-api") == "2", "the alias leads to the version before")


def a_bad_release_is_rolled_back(testbed: World, shop: Shop) -> None:
    since, published = time.time(), set[int]()

    def fails_until_rolled_back() -> bool:
        # The check reads a minute one minute after its end.
        if (minute := int(time.time()) // 60) not in published:
            published.add(minute)
            measure(shop.aws, EAST, "AWS/ApiGateway/5XXError", 50, 2, ApiName="printapp")
        return bool(testbed.journal.first("execution.started", since))

    # Only a minute that begins after the fences opened and the controller started counts, so each restart costs up to three.
    testbed.wait("the errors to start a scenario", 600, fails_until_rolled_back)
    expect_runbook(testbed, "application-failure", since)
    measure(shop.aws, EAST, "AWS/ApiGateway/5XXError", 0, 1, ApiName="printapp")
    expect(version(shop, "printapp-api") == "1", "the alias leads to the version before, and no further")
    expect(any("post-mortem" in one["text"] for one in testbed.ask("actions")["actions"]), "operators are reminded of the post-mortem")
    testbed.wait_until_well(EAST)


def lost_objects_come_back(testbed: World, shop: Shop) -> None:
    since, bucket = time.time(), BUCKETS[EAST.name]
    shop.aws.request("DELETE", f"{bucket}/assets/")
    shop.aws.request("PUT", f"{bucket}/assets/7.css", "0", __file__)
    expect_runbook(testbed, "content-failure", since)
    expect(all(shop.aws.request("TEXT", f"{bucket}/assets/{key}") == "body {}" for key in KEYS), "all objects are back")
    testbed.wait_until_well(EAST)
    again = by_hand(testbed, EAST, "service", "restore", "assets", "--since", "manifest")
    expect("restored 0 objects" in again, f"a second run finds nothing to do: {again}")


def what_is_delivered_wrongly_is_fetched_again(testbed: World, shop: Shop) -> None:
    since, aws = time.time(), shop.aws
    aws.request("FAULT", f"spoilt {distribution(aws)}", "1")
    aws.call("cloudfront", "create_invalidation", DistributionId=distribution(aws), InvalidationBatch={
        "Paths": {"Quantity": 1, "Items": ["/*"]}, "CallerReference": "the copy has become too old"})
    expect_runbook(testbed, "delivery-failure", since)
    testbed.wait_until_well(EAST)


def a_spare_distribution_takes_the_name_over(testbed: World, shop: Shop) -> None:
    since, broken = time.time(), distribution(shop.aws)
    shop.aws.request("FAULT", f"broken {broken}", "1000000")
    expect_runbook(testbed, "delivery-loss", since)
    spare = distribution(shop.aws)
    expect(spare != broken, f"{STATIC} leads to the other distribution")
    by_hand(testbed, EAST, "service", "move_alias", "spare-site", "--alias", STATIC)
    expect(distribution(shop.aws) == spare, "a second run finds nothing to do")
    printed = by_hand(testbed, EAST, "service", "invalidate", "site", "--alias", STATIC)
    expect(f"invalidated {spare}" in printed, f"an invalidation follows the name: {printed}")
    testbed.wait_until_well(EAST)


def the_replica_takes_over_for_a_lost_database(testbed: World, shop: Shop) -> None:
    testbed.wait_until_movable()
    since = time.time()
    shop.aws.request("STATE", INSTANCES[EAST.name], EAST.name, "failed")
    shop.postgres.lose(EAST)
    expect_runbook(testbed, "database-failure", since)
    expect_served(testbed, shop, WEST)
    expect("run verify:integrations" in shop.scripts, f"the checks after a recovery have run: {shop.scripts}")


def the_failback_is_a_planned_move(testbed: World, shop: Shop) -> None:
    """As the plan's document says."""
    the_old_primary_rejoins_by_hand(testbed, shop)
    an_operator_fails_back(testbed, shop)


def the_old_primary_rejoins_by_hand(testbed: World, shop: Shop) -> None:
    shop.aws.request("STATE", INSTANCES[EAST.name], EAST.name, "available")
    for _ in "first", "second":
        printed = by_hand(testbed, EAST, "database", "rejoin", "main")
        expect("printapp-db follows printapp-db-replica" in printed, f"the old region has a replica: {printed}")
    expect("making a replica" not in printed, f"a second run finds nothing to do: {printed}")


def an_operator_fails_back(testbed: World, shop: Shop) -> None:
    testbed.wait_until_movable()
    since = time.time()
    command(testbed, "failback", APPLICATION, "--no-follow")
    expect_runbook(testbed, "switchover", since)
    expect_served(testbed, shop, EAST)
    testbed.wait_until_well(EAST)
    testbed.wait_until_movable()
    primary = shop.aws.call("rds", "describe_db_instances", DBInstanceIdentifier=INSTANCES[EAST.name])["DBInstances"][0]
    expect(primary["DeletionProtection"] and bool(primary.get("DBInstanceAutomatedBackupsReplications")),
           f"after two moves the primary is as protected as at first: {primary}")
    testbed.wait_for("holdfast ready to list both kept instances", lambda: all(
        f"the kept instance {name}-replaced-" in testbed.operate("ready").text for name in INSTANCES.values()))


def us_east_1_is_left_without_route_53(testbed: World, shop: Shop) -> None:
    """No service of AWS answers there, Route 53 takes no request, and the CDN has lost its origin."""
    since = time.time()
    shop.aws.request("FAULT", f"region {EAST.name}", "1000000")
    testbed.cluster.kill_region(EAST)
    expect_runbook(testbed, "region-failure", since)
    expect_served(testbed, shop, WEST)
    uncached = ["curl", "--silent", "--noproxy", "*", "--header", f"Host: {STATIC}", f"{shop.aws.endpoint}/3.css"]
    expect("body {}" in run("nsenter", f"--net={WEST.network}", *uncached), "the CDN serves from the other bucket")


# Each starts from the state that the previous one left.
REPAIRS = [
    an_operator_rolls_back_what_no_check_has_seen,
    a_bad_release_is_rolled_back,
    lost_objects_come_back,
    what_is_delivered_wrongly_is_fetched_again,
    a_spare_distribution_takes_the_name_over,
]
MOVES = [
    the_replica_takes_over_for_a_lost_database,
    the_failback_is_a_planned_move,
    us_east_1_is_left_without_route_53,
]
STORIES = REPAIRS + MOVES
# In these an operator sends a command, which fails if the controller dies before it responds.
WITH_COMMANDS = [an_operator_rolls_back_what_no_check_has_seen, the_failback_is_a_planned_move]
