"""Every host's first resolver is in the lost region, so each lookup now takes five seconds. The checks use host names.

They continue with the last known addresses, and the application fails over.
"""

import time

from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import changed
from testbed.clusters.printshop.world import World
from testbed.hosts import network
from testbed.hosts.regions import EAST, NAME, PRIMARY, SERVING, WEST
from testbed.services.updates import update


def run(testbed: World) -> None:
    testbed.build()
    plan = PLAN
    for region in SERVING:
        update(testbed.directory, f"update add {region.name}.{NAME} 300 A {region.address}")
        plan = changed(plan, f'web: "http://{region.address}"', f'web: "http://{region.name}.{NAME}"')
    testbed.start_cluster()
    testbed.apply_plan(plan)
    testbed.watch_until_ready()

    lost = time.time()
    network.cut_off(EAST)
    (testbed.directory / "resolv.conf").write_text(f"nameserver {EAST.address}\nnameserver {PRIMARY}\n")
    network.inside(WEST, "getent", "ahosts", f"{WEST.name}.{NAME}")
    print(f"a look-up takes {time.time() - lost:.1f} s")
    testbed.expect_move(WEST, lost)
    print(f"customers are served after {time.time() - lost:.1f} s")
