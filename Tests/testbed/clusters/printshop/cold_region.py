"""The print-on-demand application with the cold example of deploy/examples: only agents run in the west."""

import shutil
import threading
import time
from typing import Any

from testbed.clusters.printshop import print_on_demand
from testbed.clusters.printshop.postgres import Postgres
from testbed.clusters.printshop.print_on_demand import Shop, agents_file, by_hand
from testbed.clusters.printshop.world import World
from testbed.hosts.network import inside
from testbed.hosts.regions import APPLICATION, EAST, SERVING, WEST, Region
from testbed.services import aws_account
from testbed.services.aws import AWS
from testbed.services.aws_account import BUCKETS, api
from testbed.services.postgres import AS_POSTGRES, BIN
from testbed.support.programs import run

EXAMPLE = "print-on-demand-cold"
SHOP = f"shop-{WEST.name}"
#: A deployment asks `ColdRegion` for the application by a file, and waits for it.
NPM = print_on_demand.NPM + f"""cd "$(dirname "$0")"
answers() {{ curl -fso /dev/null --noproxy '*' --max-time 10 http://{WEST.address}/api/health; }}
case $* in
*deploy:prod)
    echo "$HOLDFAST_KIND $HOLDFAST_DATABASE" >deployment.new && mv deployment.new deployment
    until answers; do sleep 0.2; done
    printf '::output %s\\n' url=http://{WEST.address} domain={api(WEST)} ;;
*destroy:prod)
    mv deployment deployment.destroyed
    while answers; do sleep 0.2; done ;;
esac
"""


class BackedUpPostgres(Postgres):
    """A primary in the east. The west has its base backup, and a server only while that is restored."""

    def start(self) -> None:
        self.backup, self.endpoint = self.directory / "backup", self.directory / "endpoint"
        self.on(EAST).create()
        self.begin(EAST)
        self.ask(EAST, "CREATE TABLE orders (number bigint PRIMARY KEY, created timestamptz DEFAULT now())")

    def databases(self, region: Region) -> dict[str, dict[str, str]]:
        """The production endpoint of the west leads nowhere until an instance has that name."""
        return {"main": {"dsn_file": self.secret(region.name, self.place(region).replace(str(self.socket(WEST)), str(self.endpoint)))}}

    def back_up(self) -> None:
        shutil.rmtree(self.backup, ignore_errors=True)
        inside(EAST, *AS_POSTGRES, BIN / "pg_basebackup", "-c", "fast", "--no-sync", "-d", self.place(EAST), "-D", self.backup)

    def restore(self) -> None:
        run("cp", "-a", self.backup, self.data(WEST))
        self.on(WEST).set_endpoint()
        self.off(WEST).unlink(missing_ok=True)
        self.begin(WEST)

    def delete(self) -> None:
        self.off(WEST).touch()
        inside(WEST, *AS_POSTGRES, BIN / "pg_ctl", "-D", self.data(WEST), "-m", "immediate", "-w", "-s", "stop")
        self.units.kill(f"postgres-{WEST.name}")
        shutil.rmtree(self.data(WEST))


class ColdRegion(threading.Thread):
    """Runs a real server while the west has an RDS instance, and the shop while it is deployed there."""

    def __init__(self, testbed: World, aws: AWS, postgres: BackedUpPostgres) -> None:
        super().__init__(daemon=True)
        self.aws, self.postgres, self.units = aws, postgres, testbed.cluster.units
        self.shop, self.deployment = Shop(aws, postgres, testbed.directory), testbed.directory / "deployment"

    def instances(self) -> dict[str, dict[str, Any]]:
        return {one["DBInstanceIdentifier"]: one for one in self.aws.call(f"rds@{WEST.name}", "describe_db_instances")["DBInstances"]}

    def is_empty(self) -> bool:
        return not (self.instances() or self.postgres.data(WEST).exists() or self.units.named(SHOP).is_running)

    def run(self) -> None:
        while not self.units.is_over.is_set():
            self.follow_instances()
            self.follow_deployment()
            time.sleep(1)

    def follow_instances(self) -> None:
        instances, postgres = self.instances(), self.postgres
        if instances and not postgres.data(WEST).exists():
            postgres.restore()
        elif not instances and postgres.data(WEST).exists():
            postgres.delete()
        if "printapp-db" in instances and not postgres.endpoint.is_symlink():
            postgres.endpoint.symlink_to(postgres.socket(WEST))

    def follow_deployment(self) -> None:
        if not self.deployment.exists():
            self.units.kill(SHOP)
        elif not self.units.named(SHOP).is_running:
            # No check reads the functions or the stack of a rehearsal.
            if not self.deployment.read_text().startswith("drill"):
                aws_account.deploy(self.aws, WEST)
            self.units.start(SHOP)


def begin(testbed: World) -> ColdRegion:
    """Sets up everything and waits until the east serves. Each region has only the printed IAM policy, and AWS throttles."""
    aws, cluster = print_on_demand.start_aws(testbed, NPM), testbed.cluster
    distributions = aws_account.fill(aws, testbed.directory, [EAST])
    prepare_network(aws)
    postgres = BackedUpPostgres(testbed, question=print_on_demand.WRITES)
    for region in SERVING:
        dsn_file = postgres.databases(region)["main"]["dsn_file"]
        cluster.assets[region.name] = f"{aws.endpoint}/origin/{BUCKETS[region.name]}"
        cluster.equipment[region.name] = agents_file(f"{EXAMPLE}/{region.name}.yaml", aws, dsn_file,
                                                     testbed.directory, distributions)
        cluster.fences |= {agent: {"kind": "postgres", "dsn_file": dsn_file, "fence_timeout": "1s"} for agent in region.agents}
    cluster.servers = {}
    cluster.make_files({})
    by_hand(testbed, EAST, "fence", "install", APPLICATION)
    testbed.start_programs()
    cluster.units.kill(SHOP)
    for region in SERVING:
        by_hand(testbed, region, "service", "manifest", "assets")
    text = testbed.with_long_leases(print_on_demand.plan(f"{EXAMPLE}.yaml", aws, distributions))
    print_on_demand.allow_what_the_plan_needs(testbed, aws, cluster.plan_file(text))
    testbed.apply_plan(text)
    testbed.watch(EAST)
    aws.request("FAULT", "throttled", "1000000")
    threading.Thread(target=print_on_demand.approve_all, args=[testbed], daemon=True).start()
    west = ColdRegion(testbed, aws, postgres)
    west.start()
    return west


def prepare_network(aws: AWS) -> None:
    """What the west's agent.yaml names for a restored instance."""
    rds, subnets = f"rds@{WEST.name}", aws.call(f"ec2@{WEST.name}", "describe_subnets")["Subnets"]
    aws.call(rds, "create_db_subnet_group", DBSubnetGroupName="printapp", DBSubnetGroupDescription="private",
             SubnetIds=[one["SubnetId"] for one in subnets])
    aws.call(rds, "create_db_parameter_group", DBParameterGroupName="printapp", DBParameterGroupFamily="postgres15", Description="tuned")
    aws.request("SERVER", WEST.name, WEST.address)
