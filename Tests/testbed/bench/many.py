"""How a region's failure goes with many applications active there: how long until each runs elsewhere, and in which order they went."""

import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from testbed.bench import alone
from testbed.hosts.regions import EAST, NAME, SERVING
from testbed.paths import DEPLOY
from testbed.support.answer import DONE

UNIT = DEPLOY / "systemd" / "holdfast-agent.service"
# In seconds: for each part of it, and then until every controller has the last plans.
PATIENCE, SETTLING = 600, 20
# As controllers do by default.
AT_ONCE = 5
# These applications take no writes: there is nothing to close.
FENCE = {"kind": "command", "close": ["/bin/true"], "open": ["/bin/true"], "fence_timeout": "8s",
         "hard_stop": {"command": ["/bin/true"]}}

PLAN = """version: 1
application: {name}
priority: {priority}
regions:
  us-east-1: {{role: active, endpoints: {{web: "192.0.2.10:80"}}}}
  us-west-2: {{role: standby, endpoints: {{web: "198.51.100.10:80"}}}}
  eu-west-1: {{role: witness}}
detection: {{lease: {{fence_timeout: 8s}}}}
checks:
  web:
    uses: tcp
    with: {{address: "{{{{region.endpoints.web}}}}"}}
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


def measure(lab: Any, applications: int) -> dict[str, Any]:
    priorities = prepare(lab, applications)
    killed = time.time()
    lab.kill(EAST)
    ends = lab.wait("all applications to run elsewhere", PATIENCE, lambda: all_moved(lab, killed, applications + 1))
    moved = [priorities[fields["application"]] for at, kind, fields in lab.journal.events
             if kind == "failover.epochCommitted" and at > killed and fields["application"] in priorities]
    return {"applications": len(priorities), "first": round(ends[0] - killed, 1), "last": round(ends[-1] - killed, 1),
            "too_early": sum(priority >= place + AT_ONCE for place, priority in enumerate(moved))}


def prepare(lab: Any, applications: int, every: str = "5s") -> dict[str, int]:
    """Until all are well, with checks of that period; returns their priorities."""
    # Not in the order of their names.
    order = random.Random(1).sample(range(applications), applications)
    priorities = {f"app-{number:03}": priority for number, priority in enumerate(order)}
    lab.cluster.more_fences = dict.fromkeys(priorities, FENCE)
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
    chosen = options.parse_args()
    return alone.tell(chosen.binaries, lambda lab: measure(lab, chosen.applications))


if __name__ == "__main__":
    sys.exit(main())
