"""A server in each region that serves, which pg_auto_failover looks after; its monitor stands in the third region."""

from testbed.bench.kept import Kept, own
from testbed.services.postgres import BIN, PORT
from testbed.hosts.regions import EAST, WEST, WITNESS

PROGRAM = ["env", f"PATH={BIN}:/usr/bin:/bin", "pg_autoctl", "create"]
RULES = "host all all all trust\nhost replication all all trust\n"
TIMES = {
    "default": {},
    # The least of each with which a server 80 ms away still counts as healthy: a connection takes three round trips.
    "fast": {
        "health_check_timeout": 300, "health_check_period": 1, "health_check_max_retries": 1, "health_check_retry_delay": 1,
        "node_considered_unhealthy_timeout": 1, "primary_demote_timeout": 1},
}
SETTINGS = {"default": "health_check_period 5s, node_considered_unhealthy_timeout 20s, primary_demote_timeout 30s",
            "fast": "health_check_timeout 300ms, one retry, all other times 1ms"}
WAITS = {"default": "for 30 s, within which the old side's keeper, if it still runs, stops its server", "fast": "for nothing"}


class ByPgAutoFailover(Kept):
    def __init__(self, lab, times):
        # The monitor is all that it needs.
        lab.has_etcd = False
        super().__init__(lab, times)

    def start(self):
        self.socket(WITNESS).mkdir()
        own(self.socket(WITNESS))
        times = {f"pgautofailover.{name}": value for name, value in TIMES[self.times].items()}
        self.create(WITNESS, "monitor")
        self.set(WITNESS, times)
        monitor = ["--monitor", f"postgres://autoctl_node@{WITNESS.address}:{PORT}/pg_auto_failover"]
        self.create(EAST, "postgres", "--name", EAST.name, *monitor)
        self.set(EAST, {"fsync": "off"})
        self.keep_node(WEST, "postgres", "--name", WEST.name, *monitor)

    def create(self, region, kind, *more):
        """Makes a node that is the first of its kind, until it takes writes."""
        self.keep_node(region, kind, *more)
        self.wait_until_it_writes(region)

    def keep_node(self, region, kind, *more):
        self.keep(f"{kind}-{region.name}", region, *PROGRAM, kind, "--pgdata", self.data(region), "--pgport", PORT,
                  "--hostname", region.address, "--skip-pg-hba", "--no-ssl", "--run", *more)

    def set(self, region, settings):
        """Changes a server's settings, and lets everybody in."""
        for name, value in settings.items():
            self.ask(region, f"ALTER SYSTEM SET {name} = '{value}'")
        with open(self.data(region) / "pg_hba.conf", "a") as rules:
            rules.write(RULES)
        self.ask(region, "SELECT pg_reload_conf()")


begin = ByPgAutoFailover
