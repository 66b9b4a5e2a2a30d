"""Agents and controllers restart on their last good configuration, page until the file is fixed, and still fail over."""

import shutil
import signal
import subprocess
import time

from testbed.clusters.printshop import postgres
from testbed.clusters.printshop.cluster import CONTROLLER, PLAN
from testbed.clusters.printshop.plans import changed, with_promotion
from testbed.clusters.printshop.world import World
from testbed.hosts.network import inside
from testbed.hosts.regions import APPLICATION, EAST, WEST
from testbed.support.answer import expect

SECONDS = 75
GUARDIAN = EAST.agents[0]
FALLBACK = "running on the last good configuration"


def run(testbed: World) -> None:
    database = postgres.begin(testbed, with_promotion(postgres.looked_at(testbed.with_long_leases(PLAN))))
    began = time.time()
    testbed.prove(an_agent_restarts_whatever_the_mistake)
    testbed.prove(a_controller_restarts_too)
    testbed.expect_open(EAST, began)
    testbed.prove(a_standby_boots_fenced_and_is_promoted, database)


def an_agent_restarts_whatever_the_mistake(testbed: World) -> None:
    file, began = testbed.directory / f"{GUARDIAN}.yaml", time.time()
    good = file.read_text()
    key = testbed.cluster.authority.files(GUARDIAN)["key"]
    taken = next(line for line in (testbed.directory / f"{EAST.agents[1]}.yaml").read_text().splitlines()
                 if "status_listen" in line)
    own = next(line for line in good.splitlines() if "status_listen" in line)
    mistakes = (good + "hooks: ]\n", changed(good, key, f"{key}.lost"), changed(good, own, taken), changed(good, "fences:", "fenses:"))
    for text in mistakes:
        file.write_text(text)
        restart(testbed, GUARDIAN)
    check = subprocess.run([testbed.cluster.binaries / "holdfast-agent", "--check", "--config", file],
                           capture_output=True, text=True, check=False)
    expect(check.returncode == 1 and "fenses" in check.stdout, f"--check judges the file itself: {check}")
    incident = paged(testbed, f"agent {GUARDIAN}", began)
    file.write_text(good)
    testbed.cluster.program(GUARDIAN).process.send_signal(signal.SIGHUP)
    testbed.record("incident.resolved", since=began, matches=lambda one: one["id"] == incident)


def a_controller_restarts_too(testbed: World) -> None:
    file, began = testbed.directory / f"{CONTROLLER}.yaml", time.time()
    good = file.read_text()
    file.write_text(good + "dead_mann: {}\n")
    restart(testbed, CONTROLLER)
    incident = paged(testbed, f"controller {CONTROLLER}", began)
    file.write_text(good)
    testbed.cluster.units.stop(CONTROLLER)
    testbed.cluster.start_controller()
    testbed.record("incident.resolved", since=began, matches=lambda one: one["id"] == incident)


def a_standby_boots_fenced_and_is_promoted(testbed: World, database: postgres.Postgres) -> None:
    testbed.cluster.kill_region(WEST)
    inside(WEST, "nft", "delete", "table", "inet", f"holdfast_{APPLICATION}")
    for agent in WEST.agents:
        file = testbed.directory / f"{agent}.yaml"
        file.write_text(file.read_text().replace("fences:", "fenses:").replace("databases:", "databses:"))
        shutil.rmtree(testbed.directory / "runtime" / agent)
        inside(WEST, testbed.cluster.binaries / "holdfast-agent", "--config", file, "--fence-at-boot")
    expect(not testbed.fence_is_open(WEST), "the fence is installed and closed before the agent starts")
    testbed.cluster.start_region(WEST)
    testbed.wait_until_connected()
    testbed.wait_until_well(EAST)
    testbed.wait_until_movable()
    killed = time.time()
    testbed.cluster.kill_region(EAST)
    testbed.expect_move(WEST, killed)
    expect(database.state(WEST) == "primary", "the built-in step found its database in the last good configuration")


def restart(testbed: World, program: str) -> None:
    units = testbed.cluster.units
    before = len(units.said(program, FALLBACK))
    units.stop(program)
    units.start(program)
    testbed.wait_for(f"{program} to fall back", lambda: len(units.said(program, FALLBACK)) > before)
    testbed.wait_until_connected()
    testbed.wait_until_well(EAST)


def paged(testbed: World, program: str, since: float) -> str:
    title = f"{program} runs on its last good configuration"
    testbed.record("notification.delivered", since=since, matches=lambda one: title in one["title"])
    testbed.wait_for("holdfast ready to say so", lambda: title in testbed.operate("ready").text)
    return str(testbed.record("incident.opened", since=since, matches=lambda one: title in one["title"])["id"])
