"""A PostgreSQL primary fails while its host keeps running: the seconds until writes resume in either region, and what is lost."""

import argparse
import random
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from testbed.bench import alone
from testbed.bench.postgres import CUSTOMERS, ENOUGH, NUMBERS, PERIOD, lead_etcd_from, taken
from testbed.bench.runs import apart_with_retries, spread
from testbed.bench.server_faults import FAULTS
from testbed.bench.supervised import Supervised
from testbed.bench.switchover_systems import INIT, Patroni
from testbed.clients.orders import orders
from testbed.hosts.regions import EAST, WEST, WITNESS
from testbed.suites.lab.lab import Lab
from testbed.support.answer import expect
from testbed.support.programs import Failure

SYSTEMS: tuple[str, ...] = ("holdfast", "patroni")
#: In seconds: Patroni's primary_start_timeout and ttl, and three of its loops.
LIMIT: int = 360
#: In seconds: a failover that follows a restart this soon is noticed, and so is what it loses.
SETTLING: int = 5
STAGES: dict[str, str] = {"restart": "first restart attempt", "verdict": "verdict", "epoch": "new epoch"}
RECORDS: dict[str, str] = {"verdict": "failover.verdictTaken", "epoch": "failover.epochCommitted"}
STREAMING: str = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    faults = list(FAULTS) if chosen.fault == "all" else [chosen.fault]
    systems, limit = SYSTEMS[:1] if chosen.against == [] else SYSTEMS, chosen.limit or LIMIT
    runs: dict[tuple[str, str], list[dict[str, Any]]] = {(fault, system): [] for fault in faults for system in systems}
    # Interleaved, so that changes in the machine's load affect both alike.
    for fault, system in list(runs) * chosen.runs:
        name = f"{fault} {system}"
        facts = apart_with_retries(chosen, name, "outage.py", "--system", system, "--fault", fault, "--limit", limit)
        runs[fault, system].append(facts)
        print(f"{name}: {describe(facts, limit)}", file=sys.stderr, flush=True)
    return {"limit": limit,
            "faults": {fault: {system: summary(runs[fault, system], limit) for system in systems} for fault in faults}}, report


def describe(facts: dict[str, Any], limit: int) -> str:
    if "failure" in facts:
        return facts["failure"]
    if facts["write"] is None:
        return f"no write within {limit} s"
    return (f"first write after {facts['write']:.2f} s, {'failed over' if facts['moved'] else 'restarted in place'}, "
            f"{facts['lost']} of {facts['taken']} writes lost")


def summary(runs: list[dict[str, Any]], limit: int) -> dict[str, Any]:
    """A run without recovery counts with the limit: leaving it out would favour the system that failed."""
    measured = [one for one in runs if "failure" not in one]
    recovered = [one for one in measured if one["write"] is not None]
    seconds = {name: [one[name] for one in measured if name in one] for name in STAGES}
    seconds["write"] = [one["write"] or limit for one in measured]
    return {"seconds": {name: spread(values) for name, values in seconds.items() if values},
            "recovered": len(recovered), "unrecovered": len(measured) - len(recovered),
            **{name: sum(one[name] for one in recovered) for name in ("moved", "taken", "lost")}, "runs": runs}


def report(facts: dict[str, Any]) -> None:
    for fault, systems in facts["faults"].items():
        print(f"\n{fault + ': seconds to the first write':<40}{'min':>8}{'median':>8}{'max':>8}  recovered  failovers  writes lost")
        for system, found in systems.items():
            columns = {name: "".join(f"{one:8.2f}" for one in figures.values()) for name, figures in found["seconds"].items()}
            recovered = f"{found['recovered']}/{len(found['runs'])}"
            lost = f"{found['lost']} of {found['taken']}" if found["recovered"] else "unknown"
            print(f"  {system:<38}{columns.pop('write', 'not measured'):>24}{recovered:>11}{found['moved']:>11}  {lost}")
            for name, figures in columns.items():
                print(f"    {STAGES[name]:<36}{figures}")
            if found["unrecovered"]:
                print(f"    the times are lower bounds: no write within {facts['limit']} s in {found['unrecovered']} of the runs")
            for failure in (one["failure"] for one in found["runs"] if "failure" in one):
                print(f"    a run failed: {failure.splitlines()[0]}")


# Within the namespaces


def run(lab: Lab, chosen: argparse.Namespace) -> dict[str, Any]:
    INIT.prepare(lab)
    servers: Supervised | Patroni = Supervised(lab, INIT) if chosen.system == "holdfast" else Patroni(lab)
    lead_etcd_from(lab, WITNESS)
    lab.wait_for("the standby to stream", lambda: servers.ask(EAST, STREAMING) == "1")
    # Each client stays with its local server, so none is stuck on the failed one when the other takes over.
    clients = [servers.start_customer(f"client-{number}", region, region, first=number * NUMBERS)
               for number, region in enumerate([EAST] * CUSTOMERS + [WEST])]
    lab.wait_for("the clients to write", lambda: len(taken(clients)) > ENOUGH)
    servers.wait_until_movable()
    lab.go_on(random.uniform(0, PERIOD))
    # From here on a failure is a result, and must not be retried.
    try:
        expect(not orders(clients[-1]), "nothing fails over before the fault")
        FAULTS[chosen.fault](servers.data(EAST))
        failed = time.time()
        facts = recovery(lab, servers, clients, failed, chosen.limit)
        return facts | (stages(lab, servers, failed) if isinstance(servers, Supervised) else {})
    except Failure as failure:
        return {"failure": str(failure)}


def recovery(lab: Lab, servers: Supervised | Patroni, clients: list[Path], failed: float, limit: int) -> dict[str, Any]:
    """The last client is the standby's."""
    while not acknowledged(clients, failed):
        if time.time() > failed + limit:
            return {"write": None}
        lab.go_on(0.5)
    lab.go_on(SETTLING)
    moved = acknowledged(clients[-1:], failed)
    expect(not (moved and acknowledged(clients[:-1], moved[0])), "the old primary acknowledges no write after the new one's first")
    first, noted = (moved or acknowledged(clients, failed))[0], taken(clients)
    return {"write": round(first - failed, 3), "moved": bool(moved), "taken": len(noted),
            "lost": len(noted - servers.kept(WEST if moved else EAST))}


def acknowledged(clients: list[Path], since: float) -> list[float]:
    """When the writes that were sent after that instant were acknowledged, in order."""
    return sorted(order.taken for client in clients for order in orders(client) if order.asked > since)


def stages(lab: Lab, servers: Supervised, failed: float) -> dict[str, float]:
    """The journal is read only afterwards: Patroni does not share the CPUs with the lab's watchers either."""
    restarts = servers.agent_restarts()
    instants = {"restart": restarts[0]} if restarts else {}
    if lab.application()["epoch"] > 1:
        lab.journal.start()
        instants |= {name: lab.recorded(kind, failed)[0] for name, kind in RECORDS.items()}
    return {name: round(at - failed, 3) for name, at in instants.items()}


def main() -> int:
    options = alone.options()
    options.add_argument("--system", choices=SYSTEMS, required=True)
    options.add_argument("--fault", choices=list(FAULTS), required=True)
    options.add_argument("--limit", type=int, required=True)
    chosen = options.parse_args()
    return alone.tell(chosen.binaries, lambda lab: run(lab, chosen))


if __name__ == "__main__":
    sys.exit(main())
