"""PostgreSQL servers that only an agent or an operator restarts, and the plan that has them supervised."""

import re
import shlex
from typing import Any

from testbed.bench.init_plan import run_init
from testbed.bench.times import Times
from testbed.clusters.printshop.plans import with_promotion
from testbed.clusters.printshop.postgres import Postgres, looked_at
from testbed.clusters.printshop.tool import Tool
from testbed.hosts.network import inside
from testbed.hosts.regions import EAST, SERVING, Region
from testbed.suites.lab.lab import Lab
from testbed.support.answer import expect
from testbed.support.programs import DEADLINE

#: The testbed tunes these for speed. Patroni's servers have PostgreSQL's defaults.
DEFAULTS: dict[str, str] = {
    "shared_buffers": "128MB", "autovacuum": "on", "wal_receiver_timeout": "60s", "wal_retrieve_retry_interval": "5s"}


def supervised_plan(tool: Tool, times: Times) -> str:
    """A plan with these times, and the database checks of `holdfast init --postgres`."""
    written = run_init(tool, "init-postgres", "--postgres", "15/main")
    checks = "".join(re.findall(r"^  [\w-]+: \{uses: postgres.*\n", written, re.MULTILINE))
    expect("supervise: true" in checks, f"holdfast init has the database supervised:\n{checks}")
    return with_promotion(looked_at(times.plan(), checks=checks))


class Supervised(Postgres):
    """As under Debian's unit, a crashed server stays down, and the start command waits for the outcome."""

    def __init__(self, lab: Lab, times: Times) -> None:
        self.lab = lab
        lab.build()
        super().__init__(lab)
        lab.start_cluster()
        lab.apply_plan(supervised_plan(lab.cluster.tool, times))
        lab.wait_for("the primary to be checked", lambda: "db" in lab.checks_with_a_result(EAST))

    def wait_until_movable(self) -> None:
        self.lab.wait_until_movable()

    def begin(self, region: Region) -> None:
        self.on(region).set(**DEFAULTS)
        self.control(region, "start")

    def server(self, region: Region, source: Region) -> dict[str, Any]:
        return {"main": super().server(region, source)["main"] | {verb: self.pg_ctl(region, verb) for verb in ("start", "stop")}}

    def control(self, region: Region, verb: str) -> None:
        """Runs pg_ctl as an operator. The server gets the priority of the cluster's other programs."""
        inside(region, "env", "--chdir=/", "nice", "-n", "-10", *self.pg_ctl(region, verb))

    def pg_ctl(self, region: Region, verb: str) -> list[str]:
        log = self.directory / f"{region.name}.log"
        return shlex.split(self.on(region).command("pg_ctl", "-D", self.data(region), "-l", log, "-t", DEADLINE, "-s", verb))

    def agent_restarts(self) -> list[float]:
        """When an agent tried to restart a server."""
        return sorted(at for region in SERVING for at in self.units.said(region.agents[0], "repairing a database server"))
