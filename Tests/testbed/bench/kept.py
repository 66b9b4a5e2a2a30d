"""A server in each region that serves, kept by another system than Holdfast, which makes, starts and promotes them."""

import shutil

from testbed.clusters.printshop.postgres import Postgres
from testbed.services.postgres import AS_POSTGRES
from testbed.support.programs import Failure
from testbed.hosts.regions import EAST

# A host of its own: it shares no sockets, and everything that such a system has started ends with it.
ON_A_HOST = ["unshare", "--pid", "--mount-proc", "--kill-child", "sh", "-c",
             'mount -t tmpfs tmpfs /run && ln -s "$0" /run/postgresql && exec "$@"']


class Kept(Postgres):
    def __init__(self, lab, times):
        self.lab, self.times = lab, times
        # No controller of Holdfast is there.
        lab.cluster.seats = []
        lab.build()
        super().__init__(lab)
        self.ask(EAST, "CREATE TABLE orders (number bigint PRIMARY KEY)")

    def keep(self, name, region, *command):
        """Starts a program of that system on the region's host."""
        # The modules of the laboratory are not for it.
        environment = {"PYTHONPATH": "", "HOME": str(self.directory)}
        self.units.add(name, region, [*ON_A_HOST, self.socket(region), *AS_POSTGRES, *command], environment)
        self.units.start(name)

    def wait_until_it_writes(self, region):
        self.lab.wait(f"the server in {region.name} to take writes", 60, lambda: self.writes(region))

    def writes(self, region):
        try:
            return self.ask(region, "SELECT NOT pg_is_in_recovery()").strip() == "t"
        except Failure:
            return False


def own(path):
    """Gives a file or a directory to whom the servers run as."""
    shutil.chown(path, "postgres", "postgres")
    return str(path)
