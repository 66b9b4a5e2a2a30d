"""A failover that would lose too much PostgreSQL data is held and reports the loss; no region is fenced for it.

It proceeds when an operator accepts exactly that loss.
"""

import re
import time

from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import with_promotion
from testbed.clusters.printshop.postgres import PORT, begin, looked_at
from testbed.clusters.printshop.world import World
from testbed.hosts import network
from testbed.hosts.regions import APPLICATION, EAST, OPERATOR, PAGE_PORT, WEST, Region
from testbed.support.answer import DONE, REFUSED, expect

SECONDS = 65
# In seconds. A standby that keeps up loses less, also on a busy machine.
RPO = 20


def run(testbed: World) -> None:
    begin(testbed, with_promotion(looked_at(testbed.with_long_leases(PLAN), RPO)))
    expect(summary(testbed, EAST, "db").startswith("primary, takes writes, "), "the primary takes a write")
    expect(summary(testbed, WEST, "db").startswith("standby, "), "the standby takes none, and is not unfit for that")
    testbed.wait_for("the standby to stream", lambda: "streaming" in summary(testbed, WEST, "lag"))

    # Only replication to the standby is blocked.
    network.obstruct(EAST, f"input iifname eth0 tcp dport {PORT}")
    testbed.wait_for("the lag to be too great", lambda: "dataLoss" in testbed.dry_run().text)
    expect(summary(testbed, WEST, "lag").startswith("warning: "), "the check warns, and does not fail")

    # From outside the region looks down, but it serves all the same.
    began = time.time()
    network.obstruct(EAST, f"input iifname eth0 tcp dport {PAGE_PORT}")
    held = testbed.record("failover.held", since=began)
    reasons = {denial["gate"]: denial["reason"] for denial in held["denials"]}
    expect(list(reasons) == ["dataLoss"], f"the loss holds it, and nothing else: {held}")
    expect(re.search(r" [1-9][\d.]* (bytes|[kMG]B) behind", reasons["dataLoss"]), f"the source reports where its WAL ends: {reasons}")
    testbed.record("notification.delivered", since=began, matches=lambda one: "failover held" in one["title"])
    expect([one["gate"] for one in testbed.application()["heldBy"]] == ["dataLoss"], "`status` shows it")
    testbed.expect_unmoved(EAST, began)
    testbed.expect_serving(EAST, began)

    move = ("failover", APPLICATION, "--to", WEST.name, "--no-follow")
    testbed.order(*move).must_be(REFUSED, "would lose")
    testbed.order(*move, "--accept-loss", "21s").must_be(REFUSED, "would lose")
    testbed.order(*move, "--accept-loss", "30m", reason="they are printed by hand").must_be(DONE)
    testbed.expect_move(WEST, began)
    cause = testbed.record("failover.epochCommitted", since=began)["cause"]["failover"]
    expect((cause["by"], cause["reason"]) == (OPERATOR, "they are printed by hand"), f"who moved it, and why: {cause}")
    expect(cause["acceptedLoss"], f"by which override: {cause}")


def summary(testbed: World, region: Region, check: str) -> str:
    """The latest result of one check from the region's first agent."""
    agent = next(one for one in testbed.ask("agents") if one["agent"] == region.agents[0])
    return next((one["latest"]["summary"] for one in agent["checks"] if one["check"] == check), "")
