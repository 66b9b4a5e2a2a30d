"""Every member of etcd and every controller loses its disk: a backup is restored, a person says where it is, and all goes on."""

import shutil
import time

from testbed.suites.lab.lab import SEATS
from testbed.support.answer import DONE, REFUSED, expect
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import changed
from testbed.hosts.regions import APPLICATION, EAST, WEST

SECONDS = 75
# In seconds.
BEYOND_LEASE = 8


def run(lab):
    # As long as that, restored controllers wait for what those before may have left to guardians.
    lab.begin(changed(PLAN, "handover: 1m", "handover: 10s"))
    backup = lab.directory / "control-plane.backup"
    lab.operate("control-plane", "backup", backup).must_be(DONE, "is valid", "controllers: c1, c2, c3")
    # What comes after it, the restored controllers will not know.
    lab.order("freeze", APPLICATION, reason="after the backup").must_be(DONE)
    lab.order("unfreeze", APPLICATION, reason="after the backup").must_be(DONE)

    lab.cluster.restore(backup, "c1").must_be(REFUSED)
    lost = time.time()
    lab.units.kill(*(seat.id for seat in SEATS))
    lab.etcd.lose_everything()
    for seat in SEATS:
        shutil.rmtree(lab.cluster.data_directory(seat.id))
    lab.go_on(BEYOND_LEASE)
    lab.expect_serving(EAST, lost)
    lab.etcd.begin_anew()
    lab.cluster.restore(backup, "c1").must_be(DONE, "repeat this on the hosts of c2 and c3")
    lab.cluster.restore(backup, "c2").must_be(DONE)
    lab.cluster.restore(backup, "c3").must_be(DONE)
    lab.journal.begin_anew()
    for seat in SEATS:
        lab.cluster.start_controller(seat.id)
    lab.wait_for_leader()
    # Promises keep the lease only until the agents hear of the restore.
    lab.wait_until_fenced(EAST)
    fenced = time.time()

    lab.record("incident.opened", matches=lambda one: "was restored" in one["title"])
    lab.wait_until_connected()
    lab.expect_fenced(EAST, fenced)
    lab.order("declare", APPLICATION, "--active", EAST.name, reason="orders were taken there").must_be(DONE)
    lab.wait_for_orders(EAST)
    commit = lab.record("failover.epochCommitted")
    expect(len(commit["votes"]) >= 2, f"a majority has waited and voted: {commit}")
    lab.wait_until_well(EAST)

    lab.wait_until_movable()
    moved = time.time()
    lab.order("switchover", APPLICATION, "--to", WEST.name).must_be(DONE)
    lab.expect_move(WEST, moved)
