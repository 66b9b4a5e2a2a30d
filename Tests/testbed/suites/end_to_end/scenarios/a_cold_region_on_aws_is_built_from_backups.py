"""The cold example plan behind the strict stand-in for AWS: drills, the loss of the database, and then that of us-east-1."""

import time

from testbed.clusters.printshop import cold_region
from testbed.clusters.printshop.cold_region import ColdRegion
from testbed.clusters.printshop.print_on_demand import WRITES, by_hand, command, expect_nothing_refused, expect_runbook
from testbed.clusters.printshop.world import World
from testbed.hosts.regions import APPLICATION, EAST, NAME, WEST, Region
from testbed.support.answer import DONE, expect
from testbed.support.programs import Failure

SECONDS = 120


def run(testbed: World) -> None:
    west = cold_region.begin(testbed)
    for story in (a_rehearsal_makes_it_ready_and_leaves_nothing, the_weekly_restore_leaves_nothing, the_replica_takes_over_in_its_region,
                  the_lost_region_is_rebuilt, the_policy_allows_a_switch_and_its_undo):
        testbed.prove(story, west)
    expect_nothing_refused(west.shop)


def a_rehearsal_makes_it_ready_and_leaves_nothing(testbed: World, west: ColdRegion) -> None:
    write(testbed, west, EAST, 1)
    west.postgres.back_up()
    since, before = time.time(), testbed.operate("ready")
    expect(west.is_empty() and before.code != DONE and "no rehearsal" in before.text, f"an unproven region is not ready: {before.text}")
    command(testbed, "drill", "run", APPLICATION, "half-yearly-simulation", "--no-follow")
    expect_runbook(testbed, "rehearse", since, is_disturbed=False)
    expect(WEST.address in west.deployment.with_suffix(".destroyed").read_text(), "the application was deployed on the copy")
    testbed.wait_for("the region to be empty again", west.is_empty)
    testbed.expect_unmoved(EAST, since)
    try:
        testbed.wait_for("holdfast ready to pass", lambda: testbed.operate("ready").code == DONE)
    except Failure as failure:
        raise Failure(f"{testbed.operate('ready').text}: {failure}") from failure


def the_weekly_restore_leaves_nothing(testbed: World, west: ColdRegion) -> None:
    command(testbed, "drill", "run", APPLICATION, "weekly-restore")
    testbed.wait_for("the region to be empty again", west.is_empty)


def the_replica_takes_over_in_its_region(testbed: World, west: ColdRegion) -> None:
    """Only in the RDS API: one server plays both instances."""
    command(testbed, "run", APPLICATION, "database-failure")
    instance = west.aws.call("rds", "describe_db_instances", DBInstanceIdentifier="printapp-db-replica")["DBInstances"][0]
    expect("ReadReplicaSourceDBInstanceIdentifier" not in instance, "the replica is promoted")
    wanted = [f"{EAST.name} run {script}" for script in ("db:isolate", f"db:adopt -- {instance['Endpoint']['Address']}", "restart:prod")]
    expect(west.shop.scripts[-3:] == wanted, f"the application's scripts have run in order: {west.shop.scripts}")
    expect(bool(instance.get("DBInstanceAutomatedBackupsReplications")), "its backups reach the cold region")


def the_lost_region_is_rebuilt(testbed: World, west: ColdRegion) -> None:
    """Kills the agent that received the first step."""
    write(testbed, west, EAST, 2)
    west.postgres.back_up()
    since, aws = time.time(), west.aws
    aws.request("FAULT", f"regional {EAST.name}", "1000000")
    testbed.cluster.kill_region(EAST)
    expect_runbook(testbed, "region-failure", since)
    instances = west.instances()
    expect(list(instances) == ["printapp-db"], f"there is one instance, with the production name: {list(instances)}")
    expect(aws.request("RESTORED", "printapp-db", WEST.name) == f"{EAST.name} latest", "it was restored from the replicated backups")
    instance = instances["printapp-db"]
    groups = {instance["DBSubnetGroup"]["DBSubnetGroupName"], instance["DBParameterGroups"][0]["DBParameterGroupName"]}
    expect(groups == {"printapp"} and instance["MultiAZ"] and not instance["PubliclyAccessible"], f"it is as configured: {instance}")
    host = aws.call(f"ssm@{WEST.name}", "get_parameter", Name="/printapp/prod/db-host")["Parameter"]["Value"]
    expect(host == WEST.address, f"the parameter has its address, not {host}")
    testbed.wait_for(f"{NAME} to lead to the deployment's output", lambda: testbed.names.changed_to(WEST, since))
    expect(testbed.token().endswith(f"region={WEST.name}"), "the fencing token has moved with it")
    testbed.wait_for_orders(WEST)
    write(testbed, west, WEST, 3)
    expect(west.postgres.kept(WEST) == {1, 2, 3}, "it has the orders of the last backup, and takes new ones")


def the_policy_allows_a_switch_and_its_undo(testbed: World, west: ColdRegion) -> None:
    original = west.instances()["printapp-db"]["DbiResourceId"]
    for verb, *options in ["restore"], ["switch"], ["undo"], ["discard", "--delete-kept"]:
        printed = by_hand(testbed, WEST, "backup", verb, "main", "--copy", "second", *options)
        is_original = west.instances()["printapp-db"]["DbiResourceId"] == original
        expect(is_original == (verb != "switch"), f"only the switch puts the copy into production: {printed}")
    expect(list(west.instances()) == ["printapp-db"], "the copy is deleted")


def write(testbed: World, west: ColdRegion, region: Region, number: int) -> None:
    question, yes = WRITES
    testbed.wait_for(f"the database's fence to open in {region.name}", lambda: west.postgres.ask(region, question).strip() == yes)
    west.postgres.ask(region, f"INSERT INTO orders VALUES ({number})")
