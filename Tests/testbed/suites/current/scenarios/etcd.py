"""The active region dies with its PostgreSQL 18 primary and its member of etcd 3.5. No acknowledged write is lost.

The remaining two members then let a controller take over from a killed leader.
"""

import json

from testbed.hosts.regions import WEST, WITNESS
from testbed.suites.current.versions import expect_version
from testbed.suites.lab.disaster import lose_primary
from testbed.support.answer import expect

SECONDS = 60
WORLD = "testbed.suites.lab.lab:PatientLab"


def run(lab):
    loss = lose_primary(lab, is_synchronous=True)
    expect(loss.confirmed and not loss.lost, f"no acknowledged write is lost: {loss}")
    leader = lab.wait_for_leader()
    lab.cluster.kill_controller(leader)
    lab.wait_for_leader(besides=leader)
    lab.cluster.start_controller(leader)
    lab.wait_for("the old leader to answer again", lambda: leader in [seat.id for seat, _ in lab.cluster.answers("status")])

    members = json.loads(lab.etcd.control("member", "list", "--write-out=json"))["members"]
    expect(len(members) == 3, f"etcd has three members: {members}")
    statuses = [json.loads(lab.etcd.control("endpoint", "status", "--write-out=json", region=region)) for region in (WEST, WITNESS)]
    expect_version("etcd", *(status[0]["Status"]["version"] for status in statuses))
    expect_version("PostgreSQL", (lab.directory / "postgres" / WEST.name / "PG_VERSION").read_text())
