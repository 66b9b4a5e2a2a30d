"""A standby beside the home region's primary: it takes over where the database is lost and its region is well."""

from testbed.clusters.printshop.cluster import PLAN
from testbed.hosts.host import RegionHost
from testbed.clients.orders import orders
from testbed.clusters.printshop.plans import changed, with_planned_moves, with_promotion
from testbed.clusters.printshop.postgres import Postgres, looked_at
from testbed.services.postgres import AS_POSTGRES, BIN, PORT as PRIMARY_PORT, StandaloneServer
from testbed.hosts.regions import EAST, WEST, WITNESS

PORT = 5433
NAME = "spare"
CHECK = "    with: {database: main, connections_above: 90, transaction_above: 1h}\n"
SCENARIO = f"""  database-failure:
    when: {{region: active, verdict: degraded, checks: [db], for: 4s}}
    mode: automatic
    runbook:
      - {{id: fence, uses: postgres.fence, with: {{region: "{{{{source}}}}", database: main}}, outputs: [lsn]}}
      - id: promote
        uses: postgres.promote
        with: {{region: "{{{{source}}}}", database: spare, at_least: "{{{{steps.fence.outputs.lsn}}}}"}}
        needs: fence
        timeout: 60s
        outputs: [address]
      - id: connect
        uses: parameter.set
        with: {{region: "{{{{source}}}}", parameter: database-port, value: "{{{{steps.promote.outputs.address}}}}"}}
        needs: promote
      - {{id: follow, uses: postgres.follow, with: {{region: {WEST.name}, database: main}}, needs: promote}}
      - id: rejoin
        uses: postgres.rejoin
        with: {{region: "{{{{source}}}}", database: main}}
        needs: promote
        on_failure: continue
        timeout: 5m
"""


def begin_with_spare(world, plan=PLAN):
    """Databases with a spare in the home region, a plan that has it replace a lost one, and a customer who orders all the time."""
    world.build()
    postgres = Postgres(world)
    spare = Spare(world, postgres)
    # What the application reads on each host to know where its database is.
    world.cluster.parameters = {"database-port": PRIMARY_PORT}
    world.start_cluster()
    plan = changed(with_planned_moves(with_promotion(looked_at(plan))), CHECK, f"{CHECK}    critical: true\n")
    world.apply_plan(changed(plan, "\ncommunications:\n", f"{SCENARIO}\ncommunications:\n"))
    world.watch_until_ready()
    taken = postgres.start_customer("customer", WITNESS, EAST, ports=(PRIMARY_PORT, PORT))
    world.wait_for("orders to be taken", lambda: len(orders(taken)) > 100)
    return postgres, spare, taken


class Spare:
    """It has to be there before the agents' files are made: they name it."""

    def __init__(self, world, postgres):
        self.postgres, data = postgres, postgres.directory / NAME
        self.server = StandaloneServer(RegionHost(EAST), data, postgres.socket(EAST), PORT)
        self.server.clone(postgres.place(EAST))
        world.cluster.units.add(NAME, EAST, [*AS_POSTGRES, BIN / "postgres", "-D", data])
        world.cluster.units.start(NAME)
        # Applications reach every server of the region under the same name, so the port is all that they need to be told.
        world.cluster.databases[EAST.name][NAME] = {"dsn_file": postgres.secret(NAME, self.place), "address": str(PORT)}
        world.cluster.guarded_ports.append(PORT)
        home, away, own = (EAST, PRIMARY_PORT), (WEST, PRIMARY_PORT), (EAST, PORT)
        servers = world.cluster.servers
        # Nothing stops or starts this one.
        servers[EAST.name][NAME] = servers[EAST.name]["main"] | {"data": str(data), "stop": ["false"], "start": ["false"]}
        # A server that is to follow another one follows the one that takes writes.
        for region, name, others in (WEST, "main", [home, own]), (EAST, "main", [own, away]), (EAST, NAME, [home, away]):
            hosts, ports = (",".join(map(str, part)) for part in zip(*((one.address, port) for one, port in others)))
            place = f"host={hosts} port={ports} user=postgres dbname=postgres target_session_attrs=primary"
            servers[region.name][name]["source_dsn_file"] = postgres.secret(f"{region.name}-{name}-sources", place)

    @property
    def place(self):
        """How clients on the server's host connect to it."""
        return self.server.dsn

    def kept(self):
        """The numbers of the orders that it has."""
        numbers = self.server.sql("SELECT number FROM orders")
        return {int(number) for number in numbers.split()}
