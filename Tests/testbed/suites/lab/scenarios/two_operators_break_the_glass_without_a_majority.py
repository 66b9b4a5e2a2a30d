"""Two of three regions are lost for good (F7): with two operators' certificates the controller that is left goes on alone."""

import json
import time

from testbed.suites.lab.etcd import Etcd
from testbed.suites.lab.lab import SEATS
from testbed.support.answer import DONE, REFUSED, USAGE, expect
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import changed
from testbed.hosts.regions import APPLICATION, EAST, OPERATOR, WEST, WITNESS

SECONDS = 60
# In seconds: longer than it takes to judge a region.
JUDGED = 10


def run(lab):
    # As long as that, the one that goes on alone waits for what the others may have left to guardians.
    lab.begin(changed(PLAN, "handover: 1m", "handover: 10s"))
    left = SEATS[1]
    lab.cluster.authority.issue("operator", "grace")

    # With a quorum there is nothing to break.
    glass = Glass(lab, left)
    glass.broken_by(OPERATOR, "grace").must_be(REFUSED, "as usual")

    killed = time.time()
    lab.kill(EAST)
    lab.units.kill(SEATS[2].id, Etcd.name(WITNESS))
    lab.go_on(JUDGED)
    lab.expect_unmoved(EAST, killed)

    # Not by one person, nor by an agent, nor while the controller runs.
    glass.without_etcd()
    glass.broken_by(OPERATOR).must_be(USAGE, "two operators")
    glass.broken_by(OPERATOR, OPERATOR).must_be(REFUSED, "both certificates are of")
    glass.broken_by(OPERATOR, EAST.agents[0]).must_be(REFUSED, "not of an operator")
    glass.broken_by(OPERATOR, "grace").must_be(1, "in use by the process")
    lab.units.kill(left.id)
    glass.broken_by(OPERATOR, "grace").must_be(DONE, "as the controller c2", f"holdfast declare {APPLICATION}")

    lab.journal.begin_anew()
    lab.cluster.start_controller(left.id)
    lab.wait_for(f"{left.id} to lead", lambda: lab.leader == left.id)
    restored = lab.record("controllers.restored")
    expect({OPERATOR, "grace"} <= set(json.dumps(restored).split('"')), f"the journal names both, and why: {restored}")
    lab.order("declare", APPLICATION, "--active", WEST.name, reason="the others are under water").must_be(DONE)
    lab.wait_for_orders(WEST)
    lab.wait_for("DNS to lead there", lambda: lab.names.answer.addresses == [WEST.address])


class Glass:
    def __init__(self, lab, seat):
        self.lab, self.seat = lab, seat
        self.file = lab.directory / f"{seat.id}.yaml"

    def without_etcd(self):
        """The controller's file as it is to be from now on."""
        lines = self.file.read_text().splitlines(keepends=True)
        self.file.write_text("".join(line for line in lines if not line.startswith("etcd:")))

    def broken_by(self, *names):
        tool, authority = self.lab.cluster.tool, self.lab.cluster.authority
        pairs = [word for name in names for word in
                 ("--cert", authority.files(name)["certificate"], "--key", authority.files(name)["key"])]
        command = [tool.program, "break-glass", "--config", str(self.file), "--reason", "under water", *pairs]
        return tool.answer(["nsenter", f"--net={self.seat.region.network}", *command])
