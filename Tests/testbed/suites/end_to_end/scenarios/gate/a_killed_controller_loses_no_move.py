"""The only controller is killed during moves: its successor resumes, with no command lost and no step skipped or repeated.

Hook output is preserved. One of the zone's name servers dies with the region, and delays no move.
"""

import time
from pathlib import Path

from testbed.clusters.printshop import hooks
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import with_hooks_before_dns
from testbed.clusters.printshop.world import World
from testbed.hosts.regions import APPLICATION, EAST, SECONDARY, WEST, WITNESS
from testbed.support.answer import DONE, expect

SECONDS = 45
NAMES = ("copy", "count", "warm")


def run(testbed: World) -> None:
    parts = [Part(testbed.directory, name) for name in NAMES]
    quick = {name: hooks.Hook(testbed.directory, f"{name}-west", "true") for name in NAMES}
    slow = {part.hook.name: part.hook for part in parts}
    found = hooks.of_region(WEST, **quick) | hooks.of_region(EAST, **slow)
    testbed.begin(with_hooks_before_dns(PLAN, *NAMES), found)
    testbed.prove(a_move_that_was_requested_happens)
    testbed.prove(a_failover_goes_on_where_it_was, *parts)


class Part:
    """A step of the runbook that lasts until the test lets it end."""

    def __init__(self, directory: Path, name: str) -> None:
        self.may_end, self.has_ended = directory / f"{name}.may-end", directory / f"{name}.has-ended"
        script = f"echo {name} begins; until test -e {self.may_end}; do sleep 0.1; done; echo {name} ends; touch {self.has_ended}"
        self.hook = hooks.Hook(directory, name, script)


def a_move_that_was_requested_happens(testbed: World) -> None:
    ordered = time.time()
    testbed.order("switchover", APPLICATION, "--to", WEST.name, "--no-follow").must_be(DONE)
    restart(testbed)
    testbed.expect_move(WEST, ordered)
    expect(not testbed.journal.all("failover.proposalClosed"), "the move was not given up")
    testbed.wait_until_movable()


def a_failover_goes_on_where_it_was(testbed: World, copy: Part, count: Part, warm: Part) -> None:
    units = testbed.cluster.units
    killed = time.time()
    units.kill("named-secondary", *(unit.name for unit in units.of(WEST)))

    # While waiting for the dead region's lease to expire.
    testbed.record("failover.proposalOpened", since=killed)
    restart(testbed)
    # The step still runs when the next controller asks.
    testbed.wait_for("the first step", lambda: copy.hook.runs)
    restart(testbed)
    heard = len(EAST.agents) + len(WITNESS.agents)
    testbed.wait_for("the agents to be back", lambda: testbed.connected() == heard)
    copy.may_end.touch()
    # The step has ended when the next controller asks.
    testbed.wait_for("the second step", lambda: count.hook.runs)
    expect(copy.has_ended.exists(), "the second step begins when the first has ended")
    testbed.cluster.kill_controller()
    count.may_end.touch()
    testbed.wait_for("the second step to end without a controller", count.has_ended.exists)
    testbed.cluster.start_controller()
    # Between two steps, as closely as timing allows.
    warm.may_end.touch()
    testbed.wait_for("the third step", lambda: warm.hook.runs)
    restart(testbed)

    testbed.expect_move(EAST, killed)
    runs = {part.hook.name: part.hook.runs for part in (copy, count, warm)}
    expect(set(runs.values()) == {1}, f"every hook ran once: {runs}")
    execution = testbed.record("execution.ended", since=killed)["execution"]
    restart(testbed)
    printed = [line["text"].strip() for line in testbed.execution(execution)["output"]]
    expect(printed == [f"{name} {what}" for name in NAMES for what in ("begins", "ends")], f"all lines are there: {printed}")
    steps = {one["id"]: one["state"] for one in testbed.execution(execution)["steps"]}
    expect(set(steps.values()) == {"succeeded"}, f"no step is left out: {steps}")
    dns = testbed.step(execution, "dns")
    expect(SECONDARY in dns["reason"], f"the step names the name server that is silent: {dns}")


def restart(testbed: World) -> None:
    testbed.cluster.kill_controller()
    testbed.cluster.start_controller()
