"""A region with a PostgreSQL primary under write load dies: the seconds until its standby takes writes, and what is lost."""

import fcntl
import json
import random
import sys
import time

from testbed.bench import alone
from testbed.bench import by_holdfast
from testbed.bench import by_patroni
from testbed.bench import by_pg_auto_failover
from testbed.suites.lab.lab import SEATS
from testbed.bench.times import TIMES
from testbed.support.answer import expect
from testbed.clients.orders import orders
from testbed.support.programs import Failure
from testbed.hosts.regions import EAST, WEST, WITNESS

# Each looks after two servers in its own way: `begin` makes them in a lab that is not built yet, until all is well.
SYSTEMS = {"holdfast": by_holdfast, "patroni": by_patroni, "pg_auto_failover": by_pg_auto_failover}
CUSTOMERS, ENOUGH = 4, 200
# Each customer's orders have numbers of their own.
NUMBERS = 1_000_000
# The longest period of any of these systems: the region must not always die at the same place of it.
PERIOD, HOLDFAST_PERIOD = 10, 1
LONGEST = 120
SYNCHRONOUS = "SELECT count(*) FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')"


def measure(lab, system, times):
    """The seconds and the losses, or why there are none: a system that moves without a reason or not at all is a finding too."""
    with open(__file__) as lock:
        fcntl.flock(lock, fcntl.LOCK_SH)
        servers = begin(lab, system, times)
        # Nothing is measured before all that were begun together are there: building takes the processors.
        fcntl.flock(lock, fcntl.LOCK_EX)
    files = [servers.start_customer(f"customer-{number}", EAST, EAST, first=number * NUMBERS) for number in range(CUSTOMERS)]
    # A customer who orders only there sees at once when it takes writes.
    west = servers.start_customer("customer-west", WEST, WEST, first=CUSTOMERS * NUMBERS)
    lab.wait("orders to be taken", 60, lambda: len(taken(files)) > ENOUGH)
    time.sleep(random.uniform(0, HOLDFAST_PERIOD if system == "holdfast" else PERIOD))
    if orders(west):
        return {"failure": "it had moved before anything was lost"}
    expect(system != "holdfast" or lab.leader == SEATS[0].id, "the leader of Holdfast stands where the loss will be")
    killed = time.time()
    lab.kill(EAST)
    try:
        first = lab.wait("orders to be taken in the west", LONGEST, lambda: orders(west))[0]
    except Failure as failure:
        return {"failure": str(failure)}
    instants = by_holdfast.instants(lab, killed) if system == "holdfast" else {}
    noted = taken(files)
    return {name: round(at - killed, 3) for name, at in (instants | {"write": first.taken}).items()} | {
        "taken": len(noted), "lost": len(noted - servers.kept(WEST))}


def begin(lab, system, times):
    """The two servers, until the standby has every write before it is acknowledged."""
    TIMES[times].prepare(lab)
    servers = SYSTEMS[system].begin(lab, times_of(system, times))
    lab.wait("the standby to be synchronous", 60, lambda: servers.ask(EAST, SYNCHRONOUS).strip() == "1")
    if lab.has_etcd:
        lead_etcd_from(lab, WITNESS)
    return servers


def times_of(system, times):
    return times if system == "holdfast" else TIMES[times].peers


def lead_etcd_from(lab, region):
    """Whether the leader of etcd dies too would else be chance, which costs Patroni several seconds or nothing."""
    members = json.loads(lab.etcd.control("member", "list", "-w", "json"))["members"]
    successor = next(one["ID"] for one in members if one["name"] == lab.etcd.name(region))
    leader = lab.wait("a leader of etcd", 20, lambda: lab.etcd.leader)
    if leader is not region:
        lab.etcd.control("move-leader", f"{successor:x}", region=leader)


def taken(files):
    """The numbers of all orders that these customers know to be taken."""
    return {order.number for file in files for order in orders(file)}


def main():
    options = alone.options()
    options.add_argument("--system", choices=list(SYSTEMS), required=True)
    options.add_argument("--times", choices=list(TIMES), required=True)
    chosen = options.parse_args()
    return alone.tell(chosen.binaries, lambda lab: measure(lab, chosen.system, chosen.times))


if __name__ == "__main__":
    sys.exit(main())
