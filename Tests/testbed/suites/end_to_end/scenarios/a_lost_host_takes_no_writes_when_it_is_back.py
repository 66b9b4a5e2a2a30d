"""A PostgreSQL primary is lost with its host, so it cannot be fenced: its spare takes over, and it takes no writes when it is back.

A person has to see to that: the step `fence` can be skipped only when the host's agent is drained.
"""

import time

from testbed.hosts import network
from testbed.support.answer import DONE, REFUSED, expect
from testbed.clients.orders import orders
from testbed.hosts.regions import APPLICATION, EAST
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import changed
from testbed.clusters.printshop.spare import begin_with_spare
from testbed.clusters.printshop.world import World

SECONDS = 75
GUARD = EAST.agents[0]
EXECUTION = f"{APPLICATION}-1"


def run(world: World) -> None:
    # Otherwise the closed fence would move the whole region before the agent is drained.
    postgres, spare, taken = begin_with_spare(world, changed(PLAN, "mode: automatic", "mode: approval"))

    lost = time.time()
    postgres.lose(EAST)
    world.record("failover.verdictTaken", since=lost)
    world.cluster.units.kill(GUARD)
    world.record("execution.started", since=lost)
    refused = world.wait_for("the fence to fail", lambda: refusal(world, "drain"))
    expect(f"drain {GUARD}" in refused, f"the refusal to skip it names the agent to drain: {refused}")
    world.order("agents", "drain", GUARD).must_be(DONE)
    world.wait_for("the fence to be skipped", lambda: skip(world).code == DONE)
    world.record("execution.ended", since=lost)

    postgres.off(EAST).unlink()
    postgres.wait(EAST)
    back = time.time()
    world.cluster.start_agent(GUARD)
    expect(postgres.ask(EAST, "SELECT pg_is_in_recovery()").strip() == "f", "the old server itself would take a write again")
    world.wait_for("its agent to be heard", lambda: is_heard(world))
    expect(postgres.state(EAST) == "fenced" and not world.fence_is_open(EAST), "its port stays closed")
    expect(not [one for one in orders(taken) if one.asked > back], "it takes no orders")
    world.order("agents", "undrain", GUARD).must_be(REFUSED, "database rejoin")
    # Both servers are on one host here, whose ports open together: elsewhere the old one rejoins before its agent is in use again.
    agent, config = world.cluster.binaries / "holdfast-agent", world.directory / f"{GUARD}.yaml"
    network.inside(EAST, agent, "database", "fence", "main", "--config", config)
    world.order("agents", "undrain", GUARD, "--rejoined").must_be(DONE)
    undrained = time.time()
    postgres.rejoin(EAST, agent, config)
    expect(postgres.state(EAST) == "standby", "the old server follows the spare")
    again = world.wait_for("orders to be taken again", lambda: {one.number for one in orders(taken) if one.asked > undrained})
    expect(again <= spare.kept(), "the spare has them")


def is_heard(world: World) -> bool:
    return next(one["isConnected"] for one in world.ask("agents") if one["agent"] == GUARD)


def skip(world: World):
    return world.order("executions", "skip", EXECUTION, "fence")


def refusal(world: World, words: str) -> str | None:
    answer = skip(world)
    return answer.text if answer.code == REFUSED and words in answer.text else None
