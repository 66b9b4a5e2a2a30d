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


def run(testbed: World) -> None:
    testbed.build()
    database = postgres.Postgres(testbed)
    testbed.cluster.make_files({})
    for region in SERVING:
        configure_fence(testbed, region, is_wanted=False)
    testbed.start_programs()
    testbed.apply_plan(WATCHED, adopts=False)
    for watch in (testbed.names, testbed.status, testbed.journal):
        watch.start()
    testbed.prove(a_lost_region_is_only_recorded, database)
    testbed.prove(fences_are_added_and_it_is_guarded)
    testbed.prove(watching_it_again_closes_no_fence)
    testbed.prove(its_plan_is_removed_once_it_has_no_fence)
    testbed.prove(its_name_continues_after_a_restore)


def a_lost_region_is_only_recorded(testbed: World, database: postgres.Postgres) -> None:
    testbed.wait_until_movable()
    testbed.wait_for("the others to see it up", lambda: testbed.is_seen_up(EAST))
    testbed.operate("status").must_be(DONE, "watch-only", "would have done nothing so far")
    testbed.operate("ready").must_be(FAILED, "watch-only")
    testbed.order("dns", "adopt", APPLICATION, GROUP).must_be(REFUSED, "watch-only")
    records, killed = testbed.dig(), time.time()
    testbed.cluster.kill_region(EAST)
    decision = testbed.record("plan.watched", since=killed, matches=lambda one: not one["decision"]["heldBy"])["decision"]
    expect(decision["target"] == WEST.name and "loss" in decision, f"it has the target and the loss: {decision}")
    testbed.order("failover", APPLICATION).must_be(REFUSED, "watch-only")
    print(testbed.operate("status").must_be(DONE, f"would have started a failover to {WEST.name}").text)
    testbed.cluster.start_region(EAST)
    testbed.record("incident.resolved", since=killed)
    testbed.expect_unmoved(EAST, 0)
    expect(database.state(WEST) == "standby" and testbed.dig() == records, "the standby and DNS are as they were")
    expect(not any("holdfast_" in inside(region, "nft", "list", "tables") for region in SERVING), "nothing is fenced")


def fences_are_added_and_it_is_guarded(testbed: World) -> None:
    testbed.order("plan", "apply", testbed.cluster.plan_file(GUARDED)).must_be(REFUSED, "can fence")
    for region, message in ((WEST, "fenced"), (EAST, "fence lifted")):
        configure_fence(testbed, region, is_wanted=True)
        reload(testbed, region.agents[0], until=message)
    closed, opened = (testbed.cluster.units.said(EAST.agents[0], message)[0] for message in ("fenced", "fence lifted"))
    print(f"the new fence was closed for {opened - closed:.2f} s")
    testbed.writers.start()
    testbed.apply_plan(GUARDED)
    testbed.wait_until_well(EAST)
    testbed.wait_until_movable()
    killed = time.time()
    testbed.cluster.kill_region(EAST)
    testbed.expect_move(WEST, killed)
    testbed.cluster.start_region(EAST)
    testbed.wait_until_connected()


def watching_it_again_closes_no_fence(testbed: World) -> None:
    began = time.time()
    testbed.apply_plan(WATCHED, adopts=False)
    # Longer than a lease.
    testbed.go_on(12)
    testbed.expect_serving(WEST, began)


def its_plan_is_removed_once_it_has_no_fence(testbed: World) -> None:
    guardian = WEST.agents[0]
    testbed.order("plan", "remove", APPLICATION).must_be(REFUSED, f"agent {guardian} has one")
    configure_fence(testbed, WEST, is_wanted=False)
    testbed.cluster.units.stop(guardian)
    testbed.cluster.start_agent(guardian)
    testbed.wait_for("the plan to be removed", lambda: testbed.order("plan", "remove", APPLICATION).code == DONE)
    status = testbed.ask("status")
    expect(not status["applications"] and not status["openIncidents"], f"nothing is left in the status: {status}")
    testbed.wait_for("the agents to drop its checks", lambda: not any(agent["checks"] for agent in testbed.ask("agents")))
    testbed.operate("plan", "history", APPLICATION, "3").must_be(DONE, "watch_only: true")
    testbed.operate("report", f"{APPLICATION}-1").must_be(DONE, WEST.name)
    testbed.operate("report", "INC-1").must_be(DONE, APPLICATION)


def its_name_continues_after_a_restore(testbed: World) -> None:
    backup = testbed.directory / "holdfast.backup"
    testbed.journal.is_over.set()
    testbed.operate("control-plane", "backup", backup).must_be(DONE)
    testbed.cluster.units.stop(CONTROLLER)
    shutil.rmtree(testbed.cluster.data_directory())
    restored = testbed.cluster.restore(backup).must_be(DONE)
    expect("holdfast declare" not in restored.text, f"there is nothing to declare: {restored.text}")
    configure_fence(testbed, WEST, is_wanted=True)
    reload(testbed, WEST.agents[0], until="fenced")
    testbed.start_controllers()
    testbed.wait_until_connected()
    expect(not testbed.ask("status")["applications"], "it stays removed")
    swapped = changed(GUARDED, "role: standby", "role: active").replace("role: active", "role: standby", 1)
    testbed.order("plan", "apply", testbed.cluster.plan_file(swapped)).must_be(DONE, "version 4", f"active in {WEST.name}")
    testbed.order("declare", APPLICATION, "--active", WEST.name).must_be(DONE)
    testbed.wait_for_orders(WEST)
    testbed.order("dns", "adopt", APPLICATION, GROUP).must_be(REFUSED, "already carries a token", "epoch=2", "--override")


def configure_fence(testbed: World, region: Region, is_wanted: bool) -> None:
    file = testbed.directory / f"{region.agents[0]}.yaml"
    old, new = ("fences: {} #", "fences:") if is_wanted else ("fences:", "fences: {} #")
    file.write_text(changed(file.read_text(), old, new))


def reload(testbed: World, agent: str, until: str) -> None:
    before = len(testbed.cluster.units.said(agent, until))
    testbed.cluster.program(agent).process.send_signal(signal.SIGHUP)
    testbed.wait_for(f"{agent} to log: {until}", lambda: len(testbed.cluster.units.said(agent, until)) > before)
