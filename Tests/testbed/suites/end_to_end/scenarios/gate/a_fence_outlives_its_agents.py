"""The agents beside a PostgreSQL primary are killed and stay down: the kernel closes its port, also for a server that restarts,
and the server makes itself read-only. The application then fails over without an operator."""

import time

from testbed.clients.orders import orders
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import with_promotion
from testbed.clusters.printshop.postgres import begin, looked_at
from testbed.clusters.printshop.world import World
from testbed.hosts.regions import EAST, WEST
from testbed.support.answer import expect

SECONDS = 30


def run(testbed: World) -> None:
    postgres = begin(testbed, with_promotion(looked_at(PLAN)))
    east = postgres.start_customer("customer-east", EAST, EAST)
    west = postgres.start_customer("customer-west", WEST, WEST)
    testbed.wait_for("orders to be taken in the east", lambda: len(orders(east)) > 100)

    killed = time.time()
    testbed.cluster.units.kill(*EAST.agents)
    testbed.wait_until_fenced(EAST)
    fenced = time.time()
    testbed.wait_for("the server to make itself read-only", lambda: postgres.ask(EAST, "SHOW transaction_read_only") == "on")
    postgres.crash(EAST)
    expect(postgres.ask(EAST, "SELECT pg_is_in_recovery()").strip() == "f", "the server is a primary again")

    # Other regions still see this one as up: only its closed fence makes it fail.
    testbed.record("failover.verdictTaken", since=killed, matches=lambda one: (one["region"], one["verdict"]) == (EAST.name, "failed"))
    testbed.expect_move(WEST, killed)
    first = testbed.wait_for("orders to be taken in the west", lambda: orders(west))[0]
    # The customer may log its last order only after the fence has closed.
    last = orders(east)[-1]
    expect(last.asked < fenced < first.taken, f"the east takes none after its fence has closed at {fenced}: {last}, {first}")
    expect(not testbed.fence_is_open(EAST), "its port is still closed")
    print(f"the last write is taken {last.taken - killed:.2f} s after the agents are killed")
