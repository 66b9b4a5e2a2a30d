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


def run(testbed: World) -> None:
    # A provider's API that fails once. A request is a file with the region's name, and is removed once that region is off.
    api = testbed.directory / "provider"
    hook = Hook(testbed.directory, "power-off", f"""[ -d {api} ] || {{ mkdir {api}; echo "the provider is down" >&2; exit 7; }}
        touch {api}/$HOLDFAST_SOURCE; while [ -e {api}/$HOLDFAST_SOURCE ]; do sleep 0.1; done""")
    testbed.begin(changed(PLAN, "fencing: lease\n", FENCING), of_region(WITNESS, **{hook.name: hook}))
    testbed.wait_for("the fence to fail open", lambda: "elements = { tcp }" in network.inside(EAST, "nft", "list", *LEASE_SET))

    cut = time.time()
    network.cut_off(EAST)
    closed = str(testbed.record("failover.proposalClosed", since=cut))
    expect("the provider is down" in closed, f"a failed hook ends the move with its error: {closed}")
    expect(f"--source-stopped {EAST.name}" in closed, f"it says how to go on without the hook: {closed}")

    request = api / EAST.name
    testbed.wait_for("the hook to be retried", request.exists)
    testbed.cluster.kill_controller()
    testbed.cluster.start_controller()
    testbed.wait_for("a controller to answer", lambda: next(testbed.cluster.answers("status"), None))
    testbed.go_on(BEYOND_LEASE)
    testbed.expect_serving(EAST, cut)
    testbed.expect_fenced(WEST, cut)

    power_off(testbed)
    request.unlink()
    testbed.expect_move(WEST, cut)
    expect(hook.runs == 2, f"the restarted controller did not run the hook again: {hook.runs} runs")

    booted = time.time()
    network.join(EAST)
    testbed.cluster.start_region(EAST)
    testbed.wait_until_connected()
    testbed.expect_fenced(EAST, booted)


def power_off(testbed: World) -> None:
    """The host loses what it has in memory: its agent's runtime directory, and the kernel's write permission."""
    testbed.cluster.kill_region(EAST)
    runtime = testbed.directory / "runtime" / EAST.agents[0]
    shutil.rmtree(runtime)
    runtime.mkdir()
    network.inside(EAST, "nft", "flush", *LEASE_SET)
