"""A guardian keeps its lease when it or its controller is restarted: the fence stays open, and no page is sent."""

import os
import subprocess
import time

from world.answer import expect
from world.cluster import CONTROLLER, PLAN
from world.regions import EAST
from world.world import LONG_LEASE, World

SECONDS = 35
# In seconds. What a controller leaves to guardians when it stops is longer.
AWAY = LONG_LEASE + 2


def run(world: World) -> None:
    world.begin(world.with_long_leases(PLAN))
    world.prove(all_threads_keep_the_priority_of_their_unit)
    world.prove(a_guardian_goes_on_with_the_lease_of_the_one_before)
    world.prove(the_only_controller_may_be_away_for_longer_than_a_lease)


def all_threads_keep_the_priority_of_their_unit(world: World) -> None:
    for name in CONTROLLER, EAST.agents[0]:
        process = world.cluster.program(name).process.pid
        states = subprocess.run(["ps", "-L", "-o", "nice=", "-p", str(process)], capture_output=True, text=True, check=True).stdout.split()
        expect(len(states) > 1 and set(states) == {str(os.getpriority(os.PRIO_PROCESS, process))}, f"those of {name} have {states}")


def a_guardian_goes_on_with_the_lease_of_the_one_before(world: World) -> None:
    guardian, stopped = EAST.agents[0], time.time()
    stop(world, guardian)
    expect(world.fence_is_open(EAST), "the fence stays open when its guardian has stopped")
    world.cluster.start_agent(guardian)
    world.wait_until_connected()
    world.expect_calm(EAST, stopped)


def the_only_controller_may_be_away_for_longer_than_a_lease(world: World) -> None:
    stopped = time.time()
    stop(world, CONTROLLER)
    world.go_on(AWAY)
    expect(world.fence_is_open(EAST), "the fence stays open while the controller is away")
    world.cluster.start_controller()
    world.wait_until_movable()
    world.expect_serving(EAST, stopped)
    world.expect_calm(EAST, stopped)


def stop(world: World, name: str) -> None:
    code = world.cluster.units.stop(name)
    expect(code == 0, f"{name} stops with 0, not {code}")
