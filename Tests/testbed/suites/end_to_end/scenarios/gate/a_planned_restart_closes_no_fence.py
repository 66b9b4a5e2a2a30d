"""A guardian keeps its lease when it or its controller is restarted: the fence stays open, and no page is sent."""

import os
import time

from testbed.clusters.printshop.cluster import CONTROLLER, PLAN
from testbed.clusters.printshop.world import LONG_LEASE, World
from testbed.hosts import network
from testbed.hosts.regions import EAST, PAGE_PORT, WEST
from testbed.support import programs
from testbed.support.answer import expect
from testbed.support.claims import wait_for

SECONDS = 35
# In seconds. The handover grant of a stopping controller lasts longer.
AWAY = LONG_LEASE + 2


def run(testbed: World) -> None:
    testbed.begin(testbed.with_long_leases(PLAN))
    testbed.prove(only_threads_that_renew_outrank_their_unit)
    testbed.prove(a_guardian_goes_on_with_the_lease_of_the_one_before)
    testbed.prove(the_only_controller_may_be_away_for_longer_than_a_lease)


def only_threads_that_renew_outrank_their_unit(testbed: World) -> None:
    def raised(name: str) -> list[tuple[str, int]]:
        process = testbed.cluster.program(name).process.pid
        threads = [line.split(maxsplit=1) for line in programs.run("ps", "-L", "-o", "nice=,comm=", "-p", process).splitlines()]
        expect(len(threads) > 1, f"{name} has several threads: {threads}")
        return sorted((thread, int(nice)) for nice, thread in threads if int(nice) != os.getpriority(os.PRIO_PROCESS, process))

    # A thread that one of the two starts inherits its name and priority, until its blocking call returns or libdispatch resets it.
    wait_for("only one group of the controller's event loops to be raised",
             lambda: len(groups := {name.partition("#")[0] for name, _ in raised(CONTROLLER)}) == 1 and min(groups).startswith("NIO-ELT"))
    wait_for("only hf-fence and hf-lease to be raised", lambda: raised(EAST.agents[0]) == [("hf-fence", -20), ("hf-lease", -20)])


def a_guardian_goes_on_with_the_lease_of_the_one_before(testbed: World) -> None:
    guardian, stopped = EAST.agents[0], time.time()
    stop(testbed, guardian)
    expect(testbed.fence_is_open(EAST), "the fence stays open when its guardian has stopped")
    testbed.cluster.start_agent(guardian)
    testbed.wait_until_connected()
    testbed.expect_calm(EAST, stopped)


def the_only_controller_may_be_away_for_longer_than_a_lease(testbed: World) -> None:
    """Its handover grant alone keeps the lease: the guarantor, whose port may be any, is out of reach."""
    network.obstruct(EAST, f"output ip daddr {WEST.address} tcp sport != {PAGE_PORT} tcp dport != {PAGE_PORT}")
    stopped = time.time()
    stop(testbed, CONTROLLER)
    testbed.go_on(AWAY)
    expect(testbed.fence_is_open(EAST), "the fence stays open while the controller is away")
    network.clear(EAST)
    testbed.cluster.start_controller()
    testbed.wait_until_movable()
    testbed.expect_serving(EAST, stopped)
    testbed.expect_calm(EAST, stopped)


def stop(testbed: World, name: str) -> None:
    code = testbed.cluster.units.stop(name)
    expect(code == 0, f"{name} stops with 0, not {code}")
