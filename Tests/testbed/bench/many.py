"""Failover of a region with many active applications: the recovery time of each, and their order."""

import argparse
import random
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from testbed.bench import alone
from testbed.bench.runs import apart, spread
from testbed.hosts.regions import EAST, NAME, SERVING
from testbed.paths import DEPLOY
from testbed.support.answer import DONE

UNIT = DEPLOY / "systemd" / "holdfast-agent.service"
# In seconds: for each part of it, and then until every controller has the last plans.
PATIENCE, SETTLING = 600, 20
# As controllers do by default.
AT_ONCE = 5
# These applications take no writes: there is nothing to close.
FENCE = {"kind": "command", "close": ["/bin/true"], "fence_timeout": "8s", "hard_stop": {"command": ["/bin/true"]}}

PLAN = """version: 1
application: {name}
priority: {priority}
regions:
  us-east-1: {{role: active, endpoints: {{host: "192.0.2.10:9"}}}}
  us-west-2: {{role: standby, endpoints: {{host: "198.51.100.10:9"}}}}
  eu-west-1: {{role: witness}}
detection: {{lease: {{fence_timeout: 8s}}}}
checks:
  host:
    uses: tcp
    with: {{address: "{{{{region.endpoints.host}}}}", allow_refused: true}}
    every: {every}
    critical: true
    from: [local, vantage]
dns:
  public:
    uses: rfc2136
    with: {{server: 203.0.113.53, zone: {zone}, key_file: /WORLD/update.key, authoritative: [203.0.113.53, 198.51.100.53]}}
    record: {{name: {name}.{zone}, type: A, ttl: 2, values: {{us-east-1: [192.0.2.10], us-west-2: [198.51.100.10]}}}}
scenarios:
  region-failure:
    when: {{region: active, verdict: [failed, unreachable]}}
    mode: automatic
    runbook:
      - {{id: dns, uses: dns.failover, with: {{record: public, to: "{{{{target}}}}"}}}}
"""

STAGES = {"verdict": "verdict", "proposal": "proposal", "epoch": "new epoch", "fence": "fence open",
          "dns": "DNS changed, runbook ended", "serves": "serves (fence and DNS)"}
RECORDS = {"failover.verdictTaken": "verdict", "failover.proposalOpened": "proposal", "failover.epochCommitted": "epoch"}

Facts = dict[str, Any]


def add_command(commands: Any) -> None:
    command = commands.add_parser("many", help="regional failover of many applications, compared with a single one")
    command.add_argument("--applications", type=positive, default=200)
    command.add_argument("--at-once", type=positive, default=AT_ONCE,
                         help="most_simultaneous_failovers; any number above --applications lifts the limit")
    command.set_defaults(measure=compare)


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError("write a whole number, 1 or more")
    return int(text)


def compare(chosen: argparse.Namespace) -> tuple[Facts, Callable[[Facts], None]]:
    one, many = (apart(chosen, "many.py", "--applications", count, "--at-once", chosen.at_once)
                 for count in (1, chosen.applications))
    ratio = many["stages"]["serves"]["max"] / one["stages"]["serves"]["max"]
    return many | {"at_once": chosen.at_once, "baseline": one, "ratio": round(ratio, 2)}, show


def show(facts: Facts) -> None:
    print(f"\nthe region of {facts['applications']} applications dies; at most {facts['at_once']} move at a time\n"
          f"  {'seconds from the kill':<30}{'one alone':>10}{'first':>10}{'median':>10}{'last':>10}")
    for stage, title in STAGES.items():
        figures = [facts["baseline"]["stages"][stage]["max"], *(facts["stages"][stage][key] for key in ("min", "median", "max"))]
        print(f"  {title:<30}" + "".join(f"{figure:10.2f}" for figure in figures))
    print(f"the last takes {facts['ratio']:.2f} times as long as one alone; {facts['too_early']} went before their turn\n"
          f"{facts['records']} journal records, {facts['elections']} elections, {facts['closed_proposals']} proposals given up")


def measure(lab: Any, applications: int, at_once: int) -> Facts:
    lab.cluster.store = lambda seat: lab.store(seat) | {"most_simultaneous_failovers": at_once}
    priorities = prepare(lab, applications)
    killed = time.time()
    lab.kill(EAST)
    # The lab's shop moves too.
    ends = lab.wait("all applications to run elsewhere", PATIENCE, lambda: all_moved(lab, killed, applications + 1))
    lab.wait("all fences to open", PATIENCE, lambda: all(opened_at(lab, name) > killed for name in priorities))
    events = [event for event in lab.journal.events if event[0] > killed]
    times = stage_times(events)
    times["fence"] = {name: opened_at(lab, name) for name in priorities}
    times["serves"] = {name: max(times["fence"][name], times["dns"][name]) for name in priorities}
    moved = [priorities[name] for name in times["epoch"] if name in priorities]
    kinds = [kind for _, kind, _ in events]
    return {"applications": len(priorities), "first": round(ends[0] - killed, 1), "last": round(ends[-1] - killed, 1),
            "too_early": sum(priority >= place + at_once for place, priority in enumerate(moved)),
            "stages": {stage: spread([round(times[stage][name] - killed, 3) for name in priorities]) for stage in STAGES},
            "records": len(events), "elections": kinds.count("controllers.leaderElected"),
            "closed_proposals": kinds.count("failover.proposalClosed")}


def stage_times(events: list[tuple[float, str, Facts]]) -> dict[str, dict[str, float]]:
    """When the leader first decided each stage, by application, in the journal's order."""
    times: dict[str, dict[str, float]] = {stage: {} for stage in STAGES}
    for at, kind, fields in events:
        if kind == "execution.ended" and fields["outcome"] == "succeeded":
            times["dns"].setdefault(fields["execution"].rpartition("-")[0], at)
        elif kind in RECORDS and (RECORDS[kind] != "verdict" or fields["verdict"] in ("failed", "unreachable")):
            times[RECORDS[kind]].setdefault(fields["application"], at)
    return times


def marker(lab: Any, name: str) -> Path:
    """The file that the application's fence touches when it opens."""
    return Path(lab.directory, f"{name}.opened")


def opened_at(lab: Any, name: str) -> float:
    file = marker(lab, name)
    return file.stat().st_mtime if file.exists() else 0.0


def prepare(lab: Any, applications: int, every: str = "5s") -> dict[str, int]:
    """Waits until all are healthy, with checks at that interval; returns their priorities."""
    # Not in the order of their names.
    order = random.Random(1).sample(range(applications), applications)
    priorities = {f"app-{number:03}": priority for number, priority in enumerate(order)}
    lab.cluster.more_fences = {name: FENCE | {"open": ["/bin/touch", str(marker(lab, name))]} for name in priorities}
    lab.cluster.equipment = {region.name: f"unit: {UNIT}\n" for region in SERVING}
    lab.open_shop()
    with ThreadPoolExecutor(3) as operators:
        list(operators.map(lambda name: begin(lab, name, priorities[name], every), priorities))
    lab.journal.start()
    lab.wait("all regions to be seen", PATIENCE, lambda: all(
        region.get("verdict") == "healthy" for one in lab.ask("status")["applications"] for region in one["regions"]))
    time.sleep(SETTLING)
    return priorities


def begin(lab: Any, name: str, priority: int, every: str) -> None:
    file = lab.directory / f"{name}.yaml"
    file.write_text(PLAN.format(name=name, priority=priority, every=every, zone=NAME).replace("/WORLD", str(lab.directory)))
    lab.order("plan", "apply", file, reason="first").must_be(DONE)
    lab.order("dns", "adopt", name, "public", reason="first").must_be(DONE)


def all_moved(lab: Any, since: float, number: int) -> list[float] | None:
    ends = [at for at, kind, fields in lab.journal.events
            if kind == "execution.ended" and at > since and fields["outcome"] == "succeeded"]
    return ends if len(ends) >= number else None


def main() -> int:
    options = alone.options()
    options.add_argument("--applications", type=int, required=True)
    options.add_argument("--at-once", type=int, default=AT_ONCE)
    chosen = options.parse_args()
    return alone.tell(chosen.binaries, lambda lab: measure(lab, chosen.applications, chosen.at_once))


if __name__ == "__main__":
    sys.exit(main())
