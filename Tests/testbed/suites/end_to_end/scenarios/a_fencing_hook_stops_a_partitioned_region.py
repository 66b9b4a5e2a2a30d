"""With confirmed fencing, a partitioned region takes writes until the plan's hook has stopped it. Only then does the application move."""

import shutil
import time

from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.hooks import Hook, of_region
from testbed.clusters.printshop.plans import changed
from testbed.clusters.printshop.world import World
from testbed.hosts import network
from testbed.hosts.regions import APPLICATION, EAST, WEST, WITNESS
from testbed.support.answer import expect

SECONDS = 60
#: In seconds: longer than the plan's lease and its fence timeout.
BEYOND_LEASE = 8
LEASE_SET = ("set", "inet", f"holdfast_{APPLICATION}", "lease")
FENCING = "fencing: confirmed\nfencing_hook: power-off\nfencing_hook_timeout: 1m\n"


def run(world: World) -> None:
    # A provider's API that fails once. A request is a file with the region's name, and is removed once that region is off.
    api = world.directory / "provider"
    hook = Hook(world.directory, "power-off", f"""[ -d {api} ] || {{ mkdir {api}; echo "the provider is down" >&2; exit 7; }}
        touch {api}/$HOLDFAST_SOURCE; while [ -e {api}/$HOLDFAST_SOURCE ]; do sleep 0.1; done""")
    world.begin(changed(PLAN, "fencing: lease\n", FENCING), of_region(WITNESS, **{hook.name: hook}))
    world.wait_for("the fence to fail open", lambda: "elements = { tcp }" in network.inside(EAST, "nft", "list", *LEASE_SET))

    cut = time.time()
    network.cut_off(EAST)
    closed = str(world.record("failover.proposalClosed", since=cut))
    expect("the provider is down" in closed, f"a failed hook ends the move with its error: {closed}")
    expect(f"--source-stopped {EAST.name}" in closed, f"it says how to go on without the hook: {closed}")

    request = api / EAST.name
    world.wait_for("the hook to be retried", request.exists)
    world.cluster.kill_controller()
    world.cluster.start_controller()
    world.wait_for("a controller to answer", lambda: next(world.cluster.answers("status"), None))
    world.go_on(BEYOND_LEASE)
    world.expect_serving(EAST, cut)
    world.expect_fenced(WEST, cut)

    power_off(world)
    request.unlink()
    world.expect_move(WEST, cut)
    expect(hook.runs == 2, f"the restarted controller did not run the hook again: {hook.runs} runs")

    booted = time.time()
    network.join(EAST)
    world.cluster.start_region(EAST)
    world.wait_until_connected()
    world.expect_fenced(EAST, booted)


def power_off(world: World) -> None:
    """The host loses what it has in memory: its agent's runtime directory, and the kernel's write permission."""
    world.cluster.kill_region(EAST)
    runtime = world.directory / "runtime" / EAST.agents[0]
    shutil.rmtree(runtime)
    runtime.mkdir()
    network.inside(EAST, "nft", "flush", *LEASE_SET)
