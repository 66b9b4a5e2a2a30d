"""A server in each region that serves, which three controllers of Holdfast look after; the one in the first region leads."""

import json
import re
from datetime import datetime

from testbed.suites.lab.lab import SEATS
from testbed.bench.moments import moments
from testbed.bench.times import TIMES
from testbed.clusters.printshop import postgres
from testbed.clusters.printshop.plans import with_promotion
from testbed.hosts.regions import EAST, WEST

RPO = 20
SETTINGS = {name: times.words for name, times in TIMES.items()}
WAITS = dict.fromkeys(TIMES, "until the old side's lease has run out and its fence has closed, by itself if need be")
# The promotion is ordered with the new epoch, and its end is told after the server takes writes.
INSTANTS = {"leader": "a new leader", "verdict": "the verdict", "proposal": "the proposal",
            "lease": "for comparison, ttl + fence_timeout", "epoch": "the new epoch",
            "fence": "the new side's fence is open", "promoted": "the promotion's end in the journal"}


def begin(lab, times):
    lab.first = SEATS[0]
    servers = postgres.begin(lab, with_promotion(postgres.looked_at(TIMES[times].plan(), RPO)))
    # What pg_auto_failover sets by itself, and Patroni where it is told to.
    servers.ask(EAST, "ALTER SYSTEM SET synchronous_standby_names = '*'")
    servers.ask(EAST, "SELECT pg_reload_conf()")
    return servers


def instants(lab, killed):
    """What it did when."""
    promoted = lab.wait("the end of the promotion", 15, lambda: lab.journal.first(
        "execution.stepEnded", killed, lambda fields: fields["step"] == "promote"))[0]
    return moments(lab, killed) | {"proposal": lab.recorded("failover.proposalOpened", killed)[0],
                                   "lease": killed + lease_seconds(lab), "fence": lifted(lab), "promoted": promoted}


def lease_seconds(lab):
    """ttl + fence_timeout of the applied plan."""
    lease = lab.record("plan.applied")["plan"]["detection"]["lease"]
    parts = re.findall(r"(\d+)(ms|s)", lease["ttl"] + lease["fenceTimeout"])
    return sum(int(number) / (1000 if unit == "ms" else 1) for number, unit in parts)


def lifted(lab):
    """When the agent that guards the new side has opened its fence; it says so once."""
    log = lab.units.logs / f"{WEST.agents[0]}.log"

    def noted():
        # The last line may be half written.
        lines = map(json.loads, log.read_text().split("\n")[:-1])
        return next((one["at"] for one in lines if one["message"] == "fence lifted"), None)

    at = lab.wait("the note of the fence's opening", 15, noted)
    return datetime.fromisoformat(at.replace("Z", "+00:00")).timestamp()
