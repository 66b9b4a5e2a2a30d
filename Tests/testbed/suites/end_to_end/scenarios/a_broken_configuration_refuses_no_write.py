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


def run(world: World) -> None:
    database = postgres.begin(world, with_promotion(postgres.looked_at(world.with_long_leases(PLAN))))
    began = time.time()
    world.prove(an_agent_restarts_whatever_the_mistake)
    world.prove(a_controller_restarts_too)
    world.expect_open(EAST, began)
    world.prove(a_standby_boots_fenced_and_is_promoted, database)


def an_agent_restarts_whatever_the_mistake(world: World) -> None:
    file, began = world.directory / f"{GUARDIAN}.yaml", time.time()
    good = file.read_text()
    key = world.cluster.authority.files(GUARDIAN)["key"]
    taken = next(line for line in (world.directory / f"{EAST.agents[1]}.yaml").read_text().splitlines() if "status_listen" in line)
    own = next(line for line in good.splitlines() if "status_listen" in line)
    mistakes = (good + "hooks: ]\n", changed(good, key, f"{key}.lost"), changed(good, own, taken), changed(good, "fences:", "fenses:"))
    for text in mistakes:
        file.write_text(text)
        restart(world, GUARDIAN)
    check = subprocess.run([world.cluster.binaries / "holdfast-agent", "--check", "--config", file],
                           capture_output=True, text=True, check=False)
    expect(check.returncode == 1 and "fenses" in check.stdout, f"--check judges the file itself: {check}")
    incident = paged(world, f"agent {GUARDIAN}", began)
    file.write_text(good)
    world.cluster.program(GUARDIAN).process.send_signal(signal.SIGHUP)
    world.record("incident.resolved", since=began, matches=lambda one: one["id"] == incident)


def a_controller_restarts_too(world: World) -> None:
    file, began = world.directory / f"{CONTROLLER}.yaml", time.time()
    good = file.read_text()
    file.write_text(good + "dead_mann: {}\n")
    restart(world, CONTROLLER)
    incident = paged(world, f"controller {CONTROLLER}", began)
    file.write_text(good)
    world.cluster.units.stop(CONTROLLER)
    world.cluster.start_controller()
    world.record("incident.resolved", since=began, matches=lambda one: one["id"] == incident)


def a_standby_boots_fenced_and_is_promoted(world: World, database: postgres.Postgres) -> None:
    world.cluster.kill_region(WEST)
    inside(WEST, "nft", "delete", "table", "inet", f"holdfast_{APPLICATION}")
    for agent in WEST.agents:
        file = world.directory / f"{agent}.yaml"
        file.write_text(file.read_text().replace("fences:", "fenses:").replace("databases:", "databses:"))
        shutil.rmtree(world.directory / "runtime" / agent)
        inside(WEST, world.cluster.binaries / "holdfast-agent", "--config", file, "--fence-at-boot")
    expect(not world.fence_is_open(WEST), "the fence is installed and closed before the agent starts")
    world.cluster.start_region(WEST)
    world.wait_until_connected()
    world.wait_until_well(EAST)
    world.wait_until_movable()
    killed = time.time()
    world.cluster.kill_region(EAST)
    world.expect_move(WEST, killed)
    expect(database.state(WEST) == "primary", "the built-in step found its database in the last good configuration")


def restart(world: World, program: str) -> None:
    units = world.cluster.units
    before = len(units.said(program, FALLBACK))
    units.stop(program)
    units.start(program)
    world.wait_for(f"{program} to fall back", lambda: len(units.said(program, FALLBACK)) > before)
    world.wait_until_connected()
    world.wait_until_well(EAST)


def paged(world: World, program: str, since: float) -> str:
    title = f"{program} runs on its last good configuration"
    world.record("notification.delivered", since=since, matches=lambda one: title in one["title"])
    world.wait_for("holdfast ready to say so", lambda: title in world.operate("ready").text)
    return str(world.record("incident.opened", since=since, matches=lambda one: title in one["title"])["id"])
