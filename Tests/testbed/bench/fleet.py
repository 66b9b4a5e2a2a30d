"""Many applications in one lab, all active in the first region. They have no data, so their fences are stateless."""

import argparse
import random
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from testbed.bench.crowd import Crowd, figures
from testbed.clusters.printshop.cluster import PLAN as SHOP_PLAN
from testbed.clusters.printshop.plans import changed
from testbed.hosts.network import in_network
from testbed.hosts.regions import AGENTS, NAME, SERVING, STATUS_PORT, WITNESS, Region
from testbed.support.answer import DONE
from testbed.support.programs import DEADLINE

# In seconds: for each part of a benchmark, and until every controller has the last plans.
PATIENCE, SETTLING = 600, 20
FENCE = {"kind": "stateless", "fence_timeout": "500ms"}
#: How many plans are applied at once. A controller serves at most 16 operators.
OPERATORS = 10
#: An agent has at most 256.
FENCES_PER_AGENT = 250
#: The interval of the checks that `holdfast init` writes.
INIT_INTERVAL = "500ms"

#: The lease and the check are those of `holdfast init`.
PLAN = """version: 1
application: {name}
priority: {priority}
regions:
  us-east-1: {{role: active, endpoints: {{host: "192.0.2.10:9"}}}}
  us-west-2: {{role: standby, endpoints: {{host: "198.51.100.10:9"}}}}
  eu-west-1: {{role: witness}}
detection: {{{confirm}lease: {{ttl: 4500ms, fence_timeout: 500ms}}}}
checks:
  host:
    uses: tcp
    with: {{address: "{{{{region.endpoints.host}}}}", allow_refused: true}}
    every: {every}
    timeout: 1500ms
    down_after: 1
    critical: true
    from: [local, vantage]
dns:
  public:
    uses: rfc2136
    with: {{server: 203.0.113.53, zone: {zone}, key_file: {key}, authoritative: [203.0.113.53, 198.51.100.53]}}
    record: {{name: {name}.{zone}, type: A, ttl: 2, values: {{us-east-1: [192.0.2.10], us-west-2: [198.51.100.10]}}}}
scenarios:
  region-failure:
    when: {{region: active, verdict: [failed, unreachable]}}
    mode: automatic
    runbook:
      - {{id: dns, uses: dns.failover, with: {{record: public, to: "{{{{target}}}}"}}}}
"""


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError("write a whole number, 1 or more")
    return int(text)


def add_options(command: argparse.ArgumentParser) -> None:
    command.add_argument("--applications", type=positive, default=200)
    command.add_argument("--every", default="5s", help=f"the interval of their checks; holdfast init writes {INIT_INTERVAL}")


def prepare(lab: Any, applications: int, every: str) -> dict[str, int]:
    """Waits until all are healthy, with checks at that interval; returns their priorities."""
    # Not in the order of their names.
    order = random.Random(1).sample(range(applications), applications)
    priorities = {f"app-{number:03}": priority for number, priority in enumerate(order)}
    add_fences(lab, list(priorities))
    lab.open_shop()
    with ThreadPoolExecutor(OPERATORS) as operators:
        list(operators.map(lambda name: apply(lab, name, priorities[name], every), priorities))
    lab.journal.start()
    lab.wait("all regions to be seen", PATIENCE, lambda: is_healthy(lab))
    time.sleep(SETTLING)
    return priorities


def add_fences(lab: Any, names: list[str]) -> None:
    """Adds agents to the serving regions if theirs cannot hold that many."""
    for place, first in enumerate(range(0, len(names), FENCES_PER_AGENT)):
        for region in SERVING:
            if place == len(region.agents):
                region.agents.append(f"{region.name}-guard-{place + 1}")
                AGENTS.append(region.agents[place])
            lab.cluster.more_fences[region.agents[place]] = dict.fromkeys(names[first:first + FENCES_PER_AGENT], FENCE)


def add_agents(lab: Any, number: int) -> None:
    """In a region of their own, from which they watch one application."""
    region = Region("ap-south-1", WITNESS.address, [], False, WITNESS.network)
    plan = changed(SHOP_PLAN, "    role: witness\n", f"    role: witness\n  {region.name}:\n    role: witness\n")
    address = lab.cluster.seats[0].address
    # A plan may name only a region that has agents.
    crowd = Crowd(lab, region, address)
    first = crowd.report_to(address, 2, PATIENCE)
    figures(first)
    lab.order("plan", "apply", lab.cluster.plan_file(plan)).must_be(DONE)
    first.kill()
    crowd.assigned = crowd.assignment(address)
    figures(crowd.report_to(address, number, 2 * PATIENCE))
    time.sleep(SETTLING)
    # The fleet's plans check only their hosts, so Holdfast does not claim that they serve.
    lab.wait("all to be well again", PATIENCE, lambda: all(
        one["briefing"]["service"] == "served" or one["briefing"].get("isUnchecked") for one in lab.ask("status")["applications"]))


def apply(lab: Any, name: str, priority: int, every: str) -> None:
    confirm = "confirm: 2100ms, recover: 20s, " if every == INIT_INTERVAL else ""
    file = lab.directory / f"{name}.yaml"
    file.write_text(PLAN.format(name=name, priority=priority, every=every, confirm=confirm, zone=NAME, key=lab.directory / "update.key"))
    lab.order("plan", "apply", file, reason="first").must_be(DONE)
    # The lab's name server may time out while plans are applied.
    lab.wait_for(f"the DNS record of {name}", lambda: lab.order("dns", "adopt", name, "public", reason="first").code == DONE)


def is_healthy(lab: Any) -> bool:
    return all(region.get("verdict") == "healthy" for one in lab.ask("status")["applications"] for region in one["regions"])


def agent_metrics(region: Region) -> dict[str, list[float]]:
    """The values of each metric, over all applications and agents of the region."""
    found: dict[str, list[float]] = {}
    for place in range(len(region.agents)):
        with in_network(region.network), urllib.request.urlopen(
                f"http://{region.address}:{STATUS_PORT + place}/metrics", timeout=DEADLINE) as response:
            for line in response.read().decode().splitlines():
                if line.startswith("holdfast_agent_") and "{" in line:
                    found.setdefault(line.removeprefix("holdfast_agent_").partition("{")[0], []).append(float(line.rpartition(" ")[2]))
    return found
