"""A real PostgreSQL in each region that serves: a primary in the east, and a standby in the west that streams from it."""

import os
import shlex
import shutil

from testbed.hosts.host import RegionHost
from testbed.services.postgres import AS_POSTGRES, BIN, PORT, StandaloneServer
from testbed.paths import TESTBED
from testbed.hosts.network import inside
from testbed.clusters.printshop.plans import changed
from testbed.support.programs import DEADLINE, Failure
from testbed.clients.questions import Database
from testbed.hosts.regions import APPLICATION, EAST, SERVING, WEST

# In seconds: how often each server is asked whether it would take a write.
PERIOD = 0.02
# In seconds of writes. More than can be lost here, also on a busy machine: no failover is to be held.
RPO = 60
# Debian's own, which has Debian's modules.
PYTHON = "/usr/bin/python3"


DNS = "\ndns:\n"
CHECKS = """  db:
    uses: postgres
    with: {database: main, connections_above: 90, transaction_above: 1h}
    every: 500ms
    timeout: 5s
  lag:
    uses: postgres.replication
    with: {database: main, warn_above: 10s}
    every: 500ms
    timeout: 5s
"""
OBJECTIVE = "  rto: 5m\n"


def looked_at(plan, rpo=RPO, checks=CHECKS):
    """A plan that looks at the databases, and loses no more than that many seconds of them."""
    return changed(changed(plan, OBJECTIVE, f"{OBJECTIVE}  rpo: {rpo}s\n"), DNS, f"{checks}{DNS}")


def begin(world, plan, is_synchronous=False):
    """Everything with a database, until all is well in the home region."""
    world.build()
    postgres = Postgres(world, is_synchronous)
    world.start_cluster()
    world.apply_plan(plan)
    world.watch_until_ready()
    return postgres


class Postgres:
    def __init__(self, world, is_synchronous=False, question=()):
        self.directory, self.units = world.directory / "postgres", world.cluster.units
        world.directory.chmod(0o711)
        for folder in (self.directory, self.socket(EAST), self.socket(WEST)):
            folder.mkdir()
            shutil.chown(folder, "postgres", "postgres")
        self.start()
        if is_synchronous:
            self.synchronise()
        self.probes = world.writers.ask(lambda region: Database(region.address, PORT, *question), PERIOD)
        world.cluster.databases = {region.name: self.databases(region) for region in SERVING}
        world.cluster.servers = {one.name: self.server(one, other) for one, other in [(EAST, WEST), (WEST, EAST)]}
        # What comes over the network is fenced, but for the other server; the agents of the host come by the socket.
        world.cluster.guarded_ports.append(PORT)
        world.cluster.standbys = {one.name: [other.address] for one, other in [(EAST, WEST), (WEST, EAST)]}

    def start(self):
        self.on(EAST).create()
        self.begin(EAST)
        self.ask(EAST, "CREATE TABLE orders (number bigint PRIMARY KEY)")
        source = f"host={EAST.address} port={PORT} user=postgres"
        self.on(WEST).clone(source)
        self.begin(WEST)

    def begin(self, region):
        """Starts the region's server, and waits until it takes connections."""
        name = f"postgres-{region.name}"
        server = shlex.join(map(str, [*AS_POSTGRES, BIN / "postgres", "-D", self.data(region)]))
        # The loop starts it again when it ends, unless it is to be off.
        script = f"while :; do if [ -e {self.off(region)} ]; then sleep 0.1; else {server}; fi; done"
        self.units.add(name, region, ["sh", "-c", script])
        self.units.start(name)
        self.wait(region)

    def wait(self, region):
        """Until the region's server takes connections."""
        # pg_isready asks once; libpq's own time-out bounds it.
        script = f"until {BIN}/pg_isready -q -d '{self.place(region)}'; do sleep 0.1; done"
        inside(region, "timeout", DEADLINE, "sh", "-c", script)

    def synchronise(self):
        """The primary confirms only what its standby has on disk too. Its own file says so, which the standby has no copy of:
        a new primary must not wait for a standby that is gone."""
        self.on(EAST).set(synchronous_standby_names="*")
        self.ask(EAST, "SELECT pg_reload_conf()")

    def crash(self, region):
        """SIGKILL to the region's server; returns when it runs again."""
        file = self.data(region) / "postmaster.pid"
        number = file.read_text().split()[0]
        script = f"kill -KILL {number}; while [ \"$(head -n 1 {file})\" = {number} ]; do sleep 0.1; done"
        inside(region, "timeout", DEADLINE, "sh", "-c", script)
        self.wait(region)

    def lose(self, region):
        """SIGKILL to the region's server, which stays down."""
        self.off(region).touch()
        inside(region, "kill", "-KILL", (self.data(region) / "postmaster.pid").read_text().split()[0])

    def on(self, region):
        return StandaloneServer(RegionHost(region), self.data(region), self.socket(region))

    def data(self, region):
        return self.directory / region.name

    def off(self, region):
        """The file that is there while the server is to be off."""
        return self.directory / f"{region.name}.off"

    def socket(self, region):
        """The directory of the server's socket."""
        return self.directory / f"{region.name}-socket"

    def place(self, region):
        """How clients on the server's host connect to it."""
        return self.on(region).dsn

    def ask(self, region, statement):
        return self.on(region).sql(statement)

    def state(self, region):
        """`standby`, `primary`, `fenced` where it is one whose port is closed, or `silent` where it does not answer."""
        try:
            is_standby = self.ask(region, "SELECT pg_is_in_recovery()").strip() == "t"
        except Failure:
            return "silent"
        is_open = any(probe.is_yes for probe in self.probes if probe.region is region)
        return "standby" if is_standby else "primary" if is_open else "fenced"

    def kept(self, region):
        """The numbers of the orders that the server has."""
        return {int(number) for number in self.ask(region, "SELECT number FROM orders").split()}

    def rejoin(self, region, program, config):
        """As a person does by hand: where only this server has something, the last line of the refusal is the command that goes on.

        Returns the refusal, empty if there was none, and what the command said that did it.
        """
        first = [program, "database", "rejoin", "main", "--config", config]
        told = inside(region, "sh", "-c", '"$@" || [ $? = 3 ]', "sh", *first)
        if "\nrefused: " not in f"\n{told}":
            return "", told
        return told, inside(region, program, *shlex.split(told.splitlines()[-1])[1:])

    def start_customer(self, name, where, *regions, first=1, ports=(PORT,), database="postgres"):
        """A customer in that region, who orders from the first of these that takes orders; returns the file of those taken."""
        file = self.directory.parent / f"{name}.orders"
        places = [f"host={one.address} port={port} user=postgres dbname={database}" for one in regions for port in ports]
        self.units.add(name, where, [PYTHON, "-B", TESTBED / "clients/orders.py", file, first, *places])
        self.units.start(name)
        return file

    def databases(self, region):
        """What the agents of the region write into their files."""
        return {"main": {"dsn_file": self.secret(region.name, self.place(region))}}

    def server(self, region, source):
        """What the agent that guards the server writes besides, so that it can stop, start and remake it."""
        off, data = self.off(region), self.data(region)
        stop = shlex.join(map(str, [*AS_POSTGRES, BIN / "pg_ctl", "-D", data, "-m", "fast", "-w", "-s", "stop"]))
        place = f"host={source.address} port={PORT} user=postgres dbname=postgres"
        return {"main": self.on(region).agent_settings(
            APPLICATION, self.secret(f"{region.name}-source", place), ["sh", "-c", f"touch {off} && {stop}"], ["rm", "-f", str(off)])}

    def secret(self, name, text):
        """A file that only its owner reads."""
        file = self.directory / f"{name}.dsn"
        descriptor = os.open(file, os.O_WRONLY | os.O_CREAT, 0o600)
        with open(descriptor, "w") as content:
            content.write(f"{text}\n")
        return str(file)
