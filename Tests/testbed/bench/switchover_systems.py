"""The systems that move a PostgreSQL primary from the east to its asynchronous standby in the west."""

import re
from typing import Any

from testbed.bench.by_patroni import SCOPE, ByPatroni
from testbed.bench.init_plan import run_init
from testbed.bench.times import TIMES
from testbed.clusters.printshop.plans import changed, with_promotion
from testbed.clusters.printshop.postgres import Postgres, looked_at
from testbed.clusters.printshop.tool import Tool
from testbed.hosts.network import inside
from testbed.hosts.regions import APPLICATION, EAST, NAME, PRIMARY, WEST, Region
from testbed.services.nameserver import KEY_FILE
from testbed.suites.lab.etcd import PREFIX
from testbed.suites.lab.lab import Lab
from testbed.support.answer import DONE, expect

INIT = TIMES["init"]
RECORDS = {"failover.proposalOpened": "proposal", "failover.epochCommitted": "votes are in, new epoch"}


def plan(tool: Tool) -> str:
    """The print shop's plan with the timings and the switchover of `holdfast init`."""
    written = run_init(tool, "init-postgres", "--postgres", "15/main", "--dns", NAME, "--dns-server", PRIMARY,
                       "--dns-key", tool.directory / KEY_FILE)
    [scenario] = re.findall(r"^  switchover:\n(?:    .*\n)+", written, re.MULTILINE)
    return changed(with_promotion(looked_at(INIT.plan())), "\ncommunications:\n", f"{scenario}\ncommunications:\n")


class Holdfast(Postgres):
    """The lab's watchers do not run during the move: Patroni does not share the CPUs with them either."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        lab.build()
        super().__init__(lab)
        # As under PostgreSQL's systemd units, a server that has shut down waits for its start command.
        self.off(EAST).touch()
        lab.start_cluster()
        lab.apply_plan(plan(lab.cluster.tool))

    def wait_until_movable(self) -> None:
        self.lab.wait_until_movable()

    def switch_over(self) -> None:
        self.lab.order("switchover", APPLICATION, "--to", WEST.name).must_be(DONE)

    def stages(self, since: float) -> dict[str, float]:
        """A record has the time of its decision: storing it is part of the next stage."""
        self.lab.journal.start()
        ended = self.lab.record("execution.ended", since=since)
        expect(ended["outcome"] == "succeeded", f"the runbook succeeds: {ended}")
        stages = {name: self.lab.recorded(kind, since)[0] for kind, name in RECORDS.items()}
        stages |= {f"step {fields['step']} has ended": at for at, kind, fields in self.lab.journal.events
                   if kind == "execution.stepEnded" and at >= since}
        for name, region, message in ("old fence is closed", EAST, "fenced"), ("new fence is open", WEST, "fence lifted"):
            stages[name] = min(at for at in self.units.said(region.agents[0], message) if at >= since)
        return stages


class Patroni(ByPatroni):
    def __init__(self, lab: Lab) -> None:
        super().__init__(lab, INIT.peers)

    def configuration(self, region: Region) -> dict[str, Any]:
        settings = super().configuration(region)
        settings["bootstrap"]["dcs"]["synchronous_mode"] = False
        return settings

    def has_candidate(self) -> bool:
        return '"running"' in self.lab.etcd.control("get", "--print-value-only", f"{PREFIX}{SCOPE}/members/{WEST.name}")

    def wait_until_movable(self) -> None:
        self.lab.wait_for("Patroni to have a candidate", self.has_candidate)

    def switch_over(self) -> None:
        output = inside(EAST, "env", "PYTHONPATH=", "/usr/bin/patronictl", "-c", self.directory / f"{EAST.name}.yaml",
                        "switchover", SCOPE, "--candidate", WEST.name, "--force")
        # It exits with 0 after a refusal too.
        expect("Successfully" in output, f"patronictl switches over: {output}")

    def stages(self, since: float) -> dict[str, float]:
        return {}


SYSTEMS: dict[str, type[Holdfast] | type[Patroni]] = {"holdfast": Holdfast, "patroni": Patroni}
