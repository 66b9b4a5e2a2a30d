"""Time to detect a region's power loss, by total number of agents. That region has 30% of them."""

import sys
import time
from typing import Any

from testbed.bench import alone
from testbed.bench.crowd import PLAIN_TLS, Crowd, figures
from testbed.hosts.regions import AGENTS, WEST, WITNESS

# In seconds: for the verdict, and for all agents to report as usual.
PATIENCE, SETTLING = 120, 5


def measure(lab: Any, agents: int) -> dict[str, Any]:
    lab.cluster.environment |= PLAIN_TLS
    lab.open_shop()
    lab.journal.start()
    address, more = lab.cluster.seats[0].address, agents - len(AGENTS)
    lost = more * 3 // 10
    crowds = [Crowd(lab, region, address).report_to(address, count, 2 * PATIENCE)
              for region, count in ((WEST, lost), (WITNESS, more - lost)) if count]
    for crowd in crowds:
        figures(crowd)
    time.sleep(SETTLING)
    killed = time.time()
    lab.kill(WEST)
    verdict, _ = lab.wait("the verdict", PATIENCE, lambda: lab.journal.first(
        "failover.verdictTaken", killed, lambda fields: fields["region"] == WEST.name))
    for crowd in crowds:
        crowd.process.kill()
    return {"agents": agents, "seconds_to_the_verdict": round(verdict - killed, 2)}


def main() -> int:
    options = alone.options()
    options.add_argument("--agents", type=int, required=True)
    chosen = options.parse_args()
    return alone.tell(chosen.binaries, lambda lab: measure(lab, chosen.agents), controllers=1)


if __name__ == "__main__":
    sys.exit(main())
