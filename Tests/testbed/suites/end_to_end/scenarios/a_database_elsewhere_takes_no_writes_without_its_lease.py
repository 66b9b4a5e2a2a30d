"""No agent runs on the hosts of the databases, as with Amazon RDS, and their ports stay open: only the fence in their tables closes.

It does so while the region is cut off and its customers still reach the old database, and after all agents there are killed.
"""

import json
import time
from pathlib import Path

from testbed.clients.orders import orders
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import with_promotion
from testbed.clusters.printshop.postgres import Postgres, looked_at
from testbed.clusters.printshop.world import World
from testbed.hosts import network
from testbed.hosts.network import inside
from testbed.hosts.regions import APPLICATION, EAST, ORDER_PORT, SERVING, WEST
from testbed.support.answer import expect

SECONDS = 50
WRITES = ("SELECT holdfast.is_permitted() AND NOT pg_is_in_recovery()", "t")


def run(testbed: World) -> None:
    testbed.build()
    postgres = Postgres(testbed, question=WRITES)
    install(testbed, postgres)
    testbed.start_cluster()
    testbed.apply_plan(with_promotion(looked_at(PLAN)))
    testbed.watch_until_ready()
    # Each reaches the server of its own region, even while the network between them is cut.
    east = postgres.start_customer("customer-east", EAST, EAST)
    west = postgres.start_customer("customer-west", WEST, WEST)
    testbed.wait_for("orders to be taken in the east", lambda: len(orders(east)) > 100)

    cut = time.time()
    network.cut_off(EAST)
    first = testbed.wait_for("orders to be taken in the west", lambda: orders(west))[0]
    committed, _ = testbed.recorded("failover.epochCommitted", cut)
    late = [one for one in orders(east) if one.asked > committed]
    expect(not late, f"the east takes nothing that was asked for after the epoch had moved: {late[:3]}")
    expect(first.taken > committed, "nor does the west take anything before")
    expect(postgres.ask(EAST, "SHOW transaction_read_only").strip() == "off", "the old server itself would take writes")

    killed = time.time()
    testbed.cluster.units.kill(*WEST.agents)
    probe = next(one for one in postgres.probes if one.region is WEST)
    testbed.wait_for("writes to end in the west", lambda: probe.refused > killed)
    last = orders(west)[-1]
    for agent in WEST.agents:
        testbed.cluster.start_agent(agent)
    testbed.wait_for("writes to begin again with its agents", lambda: orders(west)[-1] != last)
    print(f"last asked for in the east {orders(east)[-1].asked - cut:.2f} s after the cut, "
          f"in the west {last.asked - killed:.2f} s after the agents were killed")


def install(testbed: World, postgres: Postgres) -> None:
    """The second agent of each region guards the database by its tables. Standbys get the fence from their primary."""
    testbed.cluster.guarded_ports, testbed.cluster.servers = [ORDER_PORT], {}
    for region in SERVING:
        place = postgres.secret(f"{region.name}-fence", postgres.place(region))
        testbed.cluster.fences[region.agents[1]] = {"kind": "postgres", "dsn_file": place, "fence_timeout": "1s"}
    file = Path(testbed.directory) / "install.yaml"
    file.write_text(json.dumps({"controllers": ["none"], "fences": {APPLICATION: testbed.cluster.fences[EAST.agents[1]]}}))
    inside(EAST, testbed.cluster.binaries / "holdfast-agent", "fence", "install", APPLICATION, "--config", file)
