"""The print shop's test cluster, whose leader can be killed in the middle of a wait for AWS."""

import json
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from Support.MockAWS.Server import delays

from testbed.clusters.printshop.cluster import CONTROLLER, PLAN
from testbed.clusters.printshop.deaths import crash
from testbed.clusters.printshop.world import LONG_LEASE, World
from testbed.hosts.regions import Region
from testbed.services.aws import AWS
from testbed.support.answer import expect

#: An execution, a step and the number of its attempt.
Attempt = tuple[str, str, int]
#: The ids of the examples' steps that wait for each service.
WAITING = {"rds": ("promote", "restore", "switch", "rejoin"), "route53": ("dns",), "cloudfront": ("refresh", "spare")}


class SlowWorld(World):
    #: It outlives each claim, because a program dies with the thread that started it.
    pool = ThreadPoolExecutor(1)
    #: Most polls start a process.
    poll_interval = 0.3

    def apply_plan(self, text: str = PLAN, adopts: bool = True) -> None:
        """With the lease that the examples recommend for a single controller, which lasts through its restart."""
        super().apply_plan(text if f"ttl: {LONG_LEASE}s" in text else self.with_long_leases(text), adopts)

    def watch(self, active: Region) -> None:
        """Nothing here is measured in milliseconds, and many seeds should cost little CPU."""
        for probe in self.writers.probes:
            probe.period = max(probe.period, 0.25)
        super().watch(active)

    def prove_with_kills(self, aws: AWS, claim: Callable[..., Any], *more: Any) -> None:
        """As `prove`. The leader dies in the first wait of each step, and in those later ones that the seed chooses."""
        is_over = threading.Event()
        aws.request("HOLD", "on")
        killer = self.pool.submit(self.kill_in_waits, aws, is_over)
        try:
            self.prove(claim, *more)
        finally:
            is_over.set()
            kills = killer.result()
        aws.request("HOLD", "off")
        expect(kills > 0, f"the leader was killed during a wait of {claim.__name__}")

    def kill_in_waits(self, aws: AWS, is_over: threading.Event) -> int:
        """AWS holds each intermediate state until this has seen it. Returns how many kills interrupted a step."""
        interrupted: list[tuple[str, str]] = []
        while not is_over.wait(0.3):
            if not (states := json.loads(aws.request("HELD"))):
                continue
            waiting = self.waiting_for(states)
            if not waiting or waiting[:2] not in interrupted:
                self.wait_for_journal()
                waiting = self.waiting_for(states)
            if not waiting or (waiting[:2] in interrupted and delays.draw("another kill") <= 0.8):
                aws.request("RELEASE", str(len(states)))
            elif waiting in self.replace_leader(aws, len(states)):
                interrupted.append(waiting[:2])
                print(f"         killed the leader while {waiting[1]} waited for {states[0]}", flush=True)
        return len(interrupted)

    def waiting_for(self, states: list[str]) -> Attempt | None:
        steps = [step for state in states for step in WAITING[state.split()[0]]]
        return min((one for one in self.running_at(time.time()) if one[1] in steps), default=None)

    def wait_for_journal(self) -> None:
        """Until the watcher has every record committed so far: a step's start is committed before the step calls AWS."""
        newest = int(self.ask("journal", "tail", "-n", "1")[-1]["position"])
        self.wait_for(f"record {newest} of the journal", lambda: newest in self.journal.records)

    def replace_leader(self, aws: AWS, held: int) -> set[Attempt]:
        """AWS goes on either meanwhile, or only after the election. Returns the attempts that the new leader has inherited."""
        killed = time.time()
        crash(self.cluster, CONTROLLER)
        if goes_on := delays.draw("AWS goes on") > 0.5:
            aws.request("HOLD", "off")
        elected = self.wait_for("a new leader", lambda: next(
            (at for at, kind, _ in self.journal.events if at >= killed and kind.endswith(".leaderElected")), None))
        if goes_on:
            aws.request("HOLD", "on")
        else:
            aws.request("RELEASE", str(held))
        return self.running_at(elected)

    def running_at(self, moment: float) -> set[Attempt]:
        def attempts(wanted: str) -> set[Attempt]:
            return {(one["execution"], one["step"], one["attempt"]) for at, kind, one in self.journal.events if kind == wanted and at < moment}

        return attempts("execution.stepStarted") - attempts("execution.stepEnded")
