"""The times of a plan and of etcd that a failover is measured with."""

from dataclasses import dataclass
from itertools import combinations
from typing import Callable

from testbed.bench.init_plan import plan_of_init
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import with_default_times, with_times
from testbed.hosts.regions import REGIONS

ROUND_TRIP = 80


@dataclass
class Times:
    words: str
    plan: Callable
    # What the agents' own files promise.
    fence: str
    heartbeat: int
    election: int
    leader_silence: str | None = None
    # The settings of the systems that it is compared with.
    peers: str = "default"

    def prepare(self, lab):
        """Sets a lab that is not built yet to these times, and its regions equally far from each other."""
        lab.etcd.heartbeat, lab.etcd.election = self.heartbeat, self.election
        for one, other in combinations(REGIONS, 2):
            lab.wan.round_trips[lab.wan.link(one, other)] = ROUND_TRIP
        lab.cluster.fence_timeout = self.fence
        lab.etcd.leader_silence = self.leader_silence or lab.etcd.leader_silence


class InitTimes(Times):
    """Its plan is known once a lab is prepared, because the programs under test write it."""

    def prepare(self, lab):
        super().prepare(lab)
        text = plan_of_init(lab.cluster.tool)
        self.plan = lambda: text


TIMES = {
    "init": InitTimes("the timings, checks and trigger that holdfast init writes; etcd 100 ms and 1 s", None, "2s", 100, 1000),
    "default": Times("the plan's defaults (ttl 5s, fence_timeout 2s), etcd with a heartbeat of 100 ms and an election of 1 s",
                     lambda: with_default_times(PLAN), "1s", 100, 1000),
    # `plan lint` takes these without a word at a round trip of 100 ms.
    "fast": Times("ttl 900ms, fence_timeout 500ms, reports every 250 ms, checks every 125 ms, confirm 600ms; "
                  "leader_silence 900ms; etcd 50 ms and 500 ms",
                  lambda: with_times(PLAN, every="125ms", timeout="250ms", report="250ms", silence="750ms", confirm="600ms",
                                     recover="3s", ttl="900ms", fence="500ms"), "1s", 50, 500, "900ms", "fast"),
}


def named(choice):
    """The names that a value of --times stands for."""
    return ["default", "fast"] if choice == "both" else [choice]
