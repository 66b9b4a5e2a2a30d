"""The leader dies at each step of a recovery (F2): the next one goes on, repeats no step that is done, leaves none out."""

import time

from testbed.clusters.printshop import hooks
from testbed.support.answer import DONE, expect
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import with_hooks_before_dns
from testbed.hosts.regions import APPLICATION, EAST, other

SECONDS = 90


def run(lab):
    copy = hooks.Hook(lab.directory, "copy", "sleep 1")
    warm = hooks.Hook(lab.directory, "warm", "sleep 1")
    lab.begin(with_hooks_before_dns(PLAN, "copy", "warm"), hooks.of_serving_regions(copy=copy, warm=warm))
    active = EAST
    # While the first hook runs, while the second one does, and as DNS is changed.
    for moves, instant in enumerate((lambda: copy.runs > moves, lambda: warm.runs > moves, lambda: dns_has_begun(lab, moves))):
        target, ordered = other(active), time.time()
        lab.order("switchover", APPLICATION, "--to", target.name, "--no-follow").must_be(DONE)
        lab.wait_for("that step", instant)
        leader = lab.wait_for_leader()
        lab.cluster.kill_controller(leader)
        lab.wait_for_leader(besides=leader)
        lab.expect_move(target, ordered)
        lab.cluster.start_controller(leader)
        lab.wait_until_movable()
        active = target
        runs = {"copy": copy.runs, "warm": warm.runs}
        expect(set(runs.values()) == {moves + 1}, f"every hook ran once for each move: {runs}")


def dns_has_begun(lab, moves):
    return len(lab.journal.all("execution.stepStarted", lambda one: one.get("step") == "dns")) > moves
