"""The laboratory: the world's print shop on three real regions, far from each other, each with all that belongs there."""

import errno
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path

from testbed.suites.lab.etcd import Etcd
from testbed.suites.lab.wan import OFFICE, PLACES, Wan, place_named
from testbed.clusters.printshop import plans
from testbed.support.answer import DONE
from testbed.support.apart import remove
from testbed.clusters.printshop.cluster import ALONE, PLAN, Seat
from testbed.clients.dns import ask
from testbed.clients.orders import orders
from testbed.clusters.printshop.postgres import Postgres, looked_at
from testbed.support.programs import Failure, run
from testbed.hosts.regions import EAST, NAME, PRIMARY, REGIONS, SECONDARY, WEST, WITNESS
from testbed.clusters.printshop.world import World

# The primary stands outside every region that the name leads away from (safety contract, 3.4).
HOMES = {"primary": WITNESS, "secondary": WEST}
SEATS = [Seat("c1", EAST), Seat("c2", WEST), Seat("c3", WITNESS)]
# As the units of deploy/systemd say.
CONTROLLER_RESTART, AGENT_RESTART = 1.0, 0.2
DISK = "8m"
CUSTOMER = "customer"


@contextmanager
def temporary_lab(binaries, **options):
    """A lab in a directory of its own, in the namespaces that this process was started in; nothing is left of it."""
    directory = Path(tempfile.mkdtemp(prefix="holdfast-lab-"))
    lab = Lab(binaries, directory, **options)
    # Like /run on a real host. On a disk, each renewal of each lease would cost two syncs.
    run("mount", "--mkdir", "-t", "tmpfs", "tmpfs", directory / "runtime")
    try:
        yield lab
    finally:
        lab.end()
        run("umount", "--lazy", directory / "runtime")
        remove(directory)


class Lab(World):
    def __init__(self, binaries, directory, say=lambda text: None, controllers=len(SEATS)):
        """`say` is told what happens; a controller that is alone keeps its own store, three share an etcd."""
        self.wan = Wan()
        self.say = say
        self.has_etcd = controllers > 1
        super().__init__(binaries, directory, network=self.wan, homes=HOMES, seats=SEATS if self.has_etcd else ALONE,
                         store=self.store)
        self.etcd = Etcd(directory, self.units)
        self.began = time.time()
        self.first = self.cluster.seats[0]
        # The controllers whose disk is as small as `DISK`.
        self.small_disks = []
        # The databases of the shop, and what their customer has noted.
        self.postgres, self.taken = None, None

    @property
    def units(self):
        return self.cluster.units

    def store(self, seat):
        """What the controller's file says of the coordination store."""
        return self.etcd.settings(seat, SEATS) if self.has_etcd else {}

    # The beginning

    def build(self):
        self.say("three regions, a router, a relay")
        super().build()
        if self.has_etcd:
            self.say("etcd in every region")
            self.etcd.begin()

    def start_cluster(self, hooks=None):
        self.say(f"certificates; controllers {', '.join(seat.id for seat in self.cluster.seats)}; two agents a region")
        super().start_cluster(hooks)

    def begin(self, plan=PLAN, hooks=None, leader=SEATS[-1]):
        """Everything, until all is well in the home region; that controller leads."""
        self.first = leader
        super().begin(plan, hooks)

    def start_controllers(self):
        """The first one starts alone, so it leads; the others follow."""
        for seat in self.cluster.seats:
            self.units.named(seat.id).restart_after = CONTROLLER_RESTART
        for agent in (agent for region in REGIONS for agent in region.agents):
            self.units.named(agent).restart_after = AGENT_RESTART
        self.units.supervise()
        for name in self.small_disks:
            run("mount", "-t", "tmpfs", "-o", f"size={DISK}", "tmpfs", self.cluster.data_directory(name))
        self.cluster.start_controller(self.first.id)
        self.wait_for(f"{self.first.id} to lead", lambda: self.leader == self.first.id)
        for seat in self.cluster.seats:
            if seat is not self.first:
                self.cluster.start_controller(seat.id)

    def open_shop(self, has_database=False):
        """All of it, until orders are taken in the home region."""
        plan = plans.with_default_times(PLAN)
        self.build()
        if has_database:
            self.say("PostgreSQL: a primary in the east, its standby in the west")
            self.postgres = Postgres(self)
            plan = plans.with_planned_moves(plans.with_promotion(looked_at(plan)))
        self.start_cluster()
        self.say("the plan is applied, the DNS record adopted")
        self.apply_plan(plan)
        self.writers.start()
        self.say("the lease, and all regions to be healthy")
        self.wait_for_orders(EAST)
        self.wait_until_movable()
        if has_database:
            self.taken = self.postgres.start_customer(CUSTOMER, OFFICE, EAST, WEST)

    # Faults

    def kill(self, region):
        """The region loses power: its network is cut first, so that no program can say that it stops."""
        self.wan.cut(region)
        return self.units.kill_region(region)

    def revive(self, region):
        self.wan.join(region)
        self.units.start_missing(region)

    def fill_disk(self, controller):
        """Not one more byte fits there."""
        with open(self.cluster.data_directory(controller) / "ballast", "wb", buffering=0) as ballast:
            for size in (1 << 16, 1 << 12, 1):
                try:
                    while True:
                        ballast.write(bytes(size))
                except OSError as failure:
                    if failure.errno != errno.ENOSPC:
                        raise

    def heal(self):
        """Ends every fault: links as they were, paused programs go on, what does not run is started."""
        self.wan.heal()
        for unit in self.units:
            if unit.is_paused:
                self.units.resume(unit.name)
        for place in PLACES:
            self.units.start_missing(place)

    # What comes of a fault

    def conclude(self):
        """What holds at the end of every story; killed programs may still be down."""
        self.expect_safe()
        self.cluster.check_alive()
        self.tell_what_was_late()

    def wait_for_leader(self, besides=None):
        """The id of a leader that is not that one."""
        return self.wait_for("a leader", lambda: (leader := self.leader) != besides and leader)

    def make_lead(self, seat):
        """Restarts the leading controller until it is that one which leads."""
        while (leader := self.wait_for_leader()) != seat.id:
            self.units.stop(leader)
            self.wait_for_leader(besides=leader)
            self.cluster.start_controller(leader)
        self.wait_until_connected()

    def last_epoch(self):
        """The application's epoch as far as the journal tells."""
        return 1 + len(self.journal.all("failover.epochCommitted"))

    # Questions

    @property
    def leader(self):
        """The id of the controller that says it leads, under the highest term if two do; None if none says so."""
        views = [(answer["term"], seat.id) for seat, answer in self.cluster.answers("status")
                 if answer.get("leader") == seat.id]
        return max(views)[1] if views else None

    def facts(self):
        """All that `status` tells."""
        return {
            "seconds": round(time.time() - self.began), "directory": str(self.directory),
            "regions": [self.region_facts(region) for region in REGIONS], "links": self.link_facts(),
            "loss_percent": self.wan.loss, "names": {server: ask(server, NAME).addresses for server in (PRIMARY, SECONDARY)},
            "violations": self.writers.violations, "relay": self.wan.report(), "cluster": self.cluster_facts(),
            "customer": self.customer_facts(),
        }

    def customer_facts(self):
        """What the customer of the databases has noted, if there is one."""
        noted = orders(self.taken) if self.taken else []
        return {"orders": len(noted), "seconds_since_last": round(time.time() - noted[-1].taken, 1)} if noted else None

    def cluster_facts(self):
        try:
            # Only once: the controllers may be down on purpose.
            return self.cluster.tool.try_once("status", "--output", "json").must_be(DONE).view
        except Failure as failure:
            return {"error": str(failure).splitlines()[-1]}

    def region_facts(self, region):
        figures = self.etcd.figures(region) if self.has_etcd else {}
        leads = {None: None, 0: "follower", 1: "leader"}[figures.get("etcd_server_is_leader")]
        return {
            "region": region.name, "address": region.address, "has_etcd": self.has_etcd, "etcd": leads,
            "etcd_has_leader": figures.get("etcd_server_has_leader") == 1,
            "active": region.name in self.writers.active, "takes_orders": region.name in self.writers.open,
            "database": self.postgres.state(region) if self.postgres and region.serves else None,
            "programs": {unit.name: unit.state for unit in self.units.of(region)},
        }

    def link_facts(self):
        return [{"between": pair, "round_trip_ms": milliseconds,
                 "cut": [f"{one} to {other}" for one, other in (pair, pair[::-1]) if (one, other) in self.wan.cuts]}
                for pair, milliseconds in self.wan.round_trips.items()]

    def networks(self):
        """The namespace of every place, for a shell in it."""
        return {"router": self.wan.router} | {place.name: place.network for place in PLACES if place is not OFFICE}

    @staticmethod
    def link(text):
        """Two places, from `us-east-1/us-west-2`."""
        names = text.split("/")
        if len(names) != 2 or names[0] == names[1]:
            raise Failure(f"{text} is not a link: write two places, such as us-east-1/us-west-2")
        return [place_named(name) for name in names]


class PatientLab(Lab):
    """For scenarios: who is silent for a moment, because the machine is busy, is not taken for dead by the others."""

    def __init__(self, binaries: str, directory: Path) -> None:
        super().__init__(binaries, directory)
        self.etcd.heartbeat, self.etcd.election, self.etcd.leader_silence = 300, 5000, "5s"
