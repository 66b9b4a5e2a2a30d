"""A watch-only plan records a failover and changes nothing. Then the application is guarded, its plan is removed, and applied again."""

import shutil
import signal
import time

from testbed.clusters.printshop import postgres
from testbed.clusters.printshop.cluster import CONTROLLER, PLAN
from testbed.clusters.printshop.plans import changed, with_promotion
from testbed.clusters.printshop.world import World
from testbed.hosts.network import inside
from testbed.hosts.regions import APPLICATION, EAST, GROUP, SERVING, WEST, Region
from testbed.support.answer import DONE, FAILED, REFUSED, expect

SECONDS = 90
# A declaration after a restore waits out the handover grants.
GUARDED = changed(with_promotion(postgres.looked_at(PLAN)),
                  "6s, fence_timeout: 1s, handover: 1m", "10s, fence_timeout: 1s, handover: 15s")
WATCHED = GUARDED + "watch_only: true\n"


def run(world: World) -> None:
    world.build()
    database = postgres.Postgres(world)
    world.cluster.make_files({})
    for region in SERVING:
        configure_fence(world, region, is_wanted=False)
    world.start_programs()
    world.apply_plan(WATCHED, adopts=False)
    for watch in (world.names, world.status, world.journal):
        watch.start()
    world.prove(a_lost_region_is_only_recorded, database)
    world.prove(fences_are_added_and_it_is_guarded)
    world.prove(watching_it_again_closes_no_fence)
    world.prove(its_plan_is_removed_once_it_has_no_fence)
    world.prove(its_name_continues_after_a_restore)


def a_lost_region_is_only_recorded(world: World, database: postgres.Postgres) -> None:
    world.wait_until_movable()
    world.wait_for("the others to see it up", lambda: world.is_seen_up(EAST))
    world.operate("status").must_be(DONE, "watch-only", "would have done nothing so far")
    world.operate("ready").must_be(FAILED, "watch-only")
    world.order("dns", "adopt", APPLICATION, GROUP).must_be(REFUSED, "watch-only")
    records, killed = world.dig(), time.time()
    world.cluster.kill_region(EAST)
    decision = world.record("plan.watched", since=killed, matches=lambda one: not one["decision"]["heldBy"])["decision"]
    expect(decision["target"] == WEST.name and "loss" in decision, f"it has the target and the loss: {decision}")
    world.order("failover", APPLICATION).must_be(REFUSED, "watch-only")
    print(world.operate("status").must_be(DONE, f"would have started a failover to {WEST.name}").text)
    world.cluster.start_region(EAST)
    world.record("incident.resolved", since=killed)
    world.expect_unmoved(EAST, 0)
    expect(database.state(WEST) == "standby" and world.dig() == records, "the standby and DNS are as they were")
    expect(not any("holdfast_" in inside(region, "nft", "list", "tables") for region in SERVING), "nothing is fenced")


def fences_are_added_and_it_is_guarded(world: World) -> None:
    world.order("plan", "apply", world.cluster.plan_file(GUARDED)).must_be(REFUSED, "can fence")
    for region, message in ((WEST, "fenced"), (EAST, "fence lifted")):
        configure_fence(world, region, is_wanted=True)
        reload(world, region.agents[0], until=message)
    closed, opened = (world.cluster.units.said(EAST.agents[0], message)[0] for message in ("fenced", "fence lifted"))
    print(f"the new fence was closed for {opened - closed:.2f} s")
    world.writers.start()
    world.apply_plan(GUARDED)
    world.wait_until_well(EAST)
    world.wait_until_movable()
    killed = time.time()
    world.cluster.kill_region(EAST)
    world.expect_move(WEST, killed)
    world.cluster.start_region(EAST)
    world.wait_until_connected()


def watching_it_again_closes_no_fence(world: World) -> None:
    began = time.time()
    world.apply_plan(WATCHED, adopts=False)
    # Longer than a lease.
    world.go_on(12)
    world.expect_serving(WEST, began)


def its_plan_is_removed_once_it_has_no_fence(world: World) -> None:
    guardian = WEST.agents[0]
    world.order("plan", "remove", APPLICATION).must_be(REFUSED, f"agent {guardian} has one")
    configure_fence(world, WEST, is_wanted=False)
    world.cluster.units.stop(guardian)
    world.cluster.start_agent(guardian)
    world.wait_for("the plan to be removed", lambda: world.order("plan", "remove", APPLICATION).code == DONE)
    status = world.ask("status")
    expect(not status["applications"] and not status["openIncidents"], f"nothing is left in the status: {status}")
    world.wait_for("the agents to drop its checks", lambda: not any(agent["checks"] for agent in world.ask("agents")))
    world.operate("plan", "history", APPLICATION, "3").must_be(DONE, "watch_only: true")
    world.operate("report", f"{APPLICATION}-1").must_be(DONE, WEST.name)
    world.operate("report", "INC-1").must_be(DONE, APPLICATION)


def its_name_continues_after_a_restore(world: World) -> None:
    backup = world.directory / "holdfast.backup"
    world.journal.is_over.set()
    world.operate("backup", backup).must_be(DONE)
    world.cluster.units.stop(CONTROLLER)
    shutil.rmtree(world.cluster.data_directory())
    restored = world.cluster.restore(backup).must_be(DONE)
    expect("holdfast declare" not in restored.text, f"there is nothing to declare: {restored.text}")
    configure_fence(world, WEST, is_wanted=True)
    reload(world, WEST.agents[0], until="fenced")
    world.start_controllers()
    world.wait_until_connected()
    expect(not world.ask("status")["applications"], "it stays removed")
    swapped = changed(GUARDED, "role: standby", "role: active").replace("role: active", "role: standby", 1)
    world.order("plan", "apply", world.cluster.plan_file(swapped)).must_be(DONE, "version 4", f"active in {WEST.name}")
    world.order("declare", APPLICATION, "--active", WEST.name).must_be(DONE)
    world.wait_for_orders(WEST)
    world.order("dns", "adopt", APPLICATION, GROUP).must_be(REFUSED, "already carries a token", "epoch=2", "--override")


def configure_fence(world: World, region: Region, is_wanted: bool) -> None:
    file = world.directory / f"{region.agents[0]}.yaml"
    old, new = ("fences: {} #", "fences:") if is_wanted else ("fences:", "fences: {} #")
    file.write_text(changed(file.read_text(), old, new))


def reload(world: World, agent: str, until: str) -> None:
    before = len(world.cluster.units.said(agent, until))
    world.cluster.program(agent).process.send_signal(signal.SIGHUP)
    world.wait_for(f"{agent} to log: {until}", lambda: len(world.cluster.units.said(agent, until)) > before)
