"""A database under Patroni 4.1 is backed up, drilled and restored from a dump. The restored rows survive Patroni's failover.

The cluster is the one that deploy/bench compares Holdfast with.
"""

import json

from testbed.bench.by_patroni import REST_PORT, ByPatroni
from testbed.hosts.network import inside
from testbed.hosts.regions import EAST, SERVING, WEST
from testbed.suites.current.versions import expect_version
from testbed.suites.lab.lab import PatientLab
from testbed.support.answer import expect

SECONDS = 100
WORLD = f"{__name__}:PatroniLab"
ORDERS = "SELECT count(*), sum(number) FROM orders"


class PatroniLab(PatientLab):
    def conclude(self):
        """There is no controller, and so no journal to verify."""
        self.cluster.check_alive()


def status(region):
    return json.loads(inside(region, "curl", "-sS", f"http://{region.address}:{REST_PORT}/patroni"))


def run(lab):
    def holdfast(*words):
        return inside(EAST, "env", f"--chdir={home}", f"HOME={home}", f"{lab.cluster.binaries}/holdfast", *words)

    home = lab.directory / "operator"
    home.mkdir()
    cluster = ByPatroni(lab, "default")
    expect_version("Patroni", *(status(region)["patroni"]["version"] for region in SERVING))
    primary, standby = cluster.on(EAST), cluster.on(WEST)
    expect_version("PostgreSQL", primary.sql("SHOW server_version"))
    primary.sql("CREATE DATABASE store")
    primary.sql("CREATE TABLE orders AS SELECT generate_series(1, 500) AS number", "store")
    good, started = primary.sql(ORDERS, "store"), status(EAST)["postmaster_start_time"]

    holdfast("init", "--postgres", primary.data, "--database", "store", "--repository", home / "repository", "--allow-local",
             "--backup-only")
    expect("passed" in holdfast("drill", "run", "store.yaml", "weekly"), "the drill passes")
    primary.sql("DELETE FROM orders WHERE number % 2 = 0", "store")
    lab.wait_for("the damage to reach the standby", lambda: standby.sql(ORDERS, "store") != good)
    holdfast("run", "store.yaml", "restore")
    expect(primary.sql(ORDERS, "store") == good, "the restore brings back the rows")
    expect(status(EAST)["postmaster_start_time"] == started, "Patroni's server was not restarted")

    lab.kill(EAST)
    lab.wait_for("Patroni to promote the standby", lambda: cluster.writes(WEST))
    expect(standby.sql(ORDERS, "store") == good, "the new primary has the restored rows")
