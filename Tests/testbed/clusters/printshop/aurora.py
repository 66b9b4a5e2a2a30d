"""The print shop on an Aurora global database, run by one of the examples aurora-*.yaml."""

import json
import threading
import time

from testbed.clients.orders import orders
from testbed.clusters.printshop import print_on_demand
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import changed
from testbed.clusters.printshop.postgres import Postgres
from testbed.clusters.printshop.print_on_demand import EXAMPLES, WRITES, Shop, by_hand
from testbed.clusters.printshop.world import World
from testbed.hosts import network
from testbed.hosts.regions import APPLICATION, EAST, NAME, ORDER_PORT, SERVING, WEST, Region
from testbed.services import aws_account
from testbed.services.postgres import BIN, PORT
from testbed.support.answer import expect

#: Stands for the application's scripts.
SCRIPT: str = '#!/bin/sh\necho "$*" >>"$0.runs"\n'


def begin(testbed: World, example: str) -> Shop:
    """Returns once the west is ready to take over. Each region has only the policy from `plan iam`, and AWS throttles."""
    aws, cluster = print_on_demand.start_aws(testbed, SCRIPT), testbed.cluster
    zone = aws.request("ZONE", NAME, "public", f"{NAME}. A 2 {EAST.address}")
    threading.Thread(target=aws_account.serve_zone, args=[aws, zone, testbed.directory], daemon=True).start()
    postgres = Postgres(testbed, question=WRITES)
    shop = Shop(aws, postgres, testbed.directory)
    control(shop, "CREATE", json.dumps([
        {"region": region.name, "programs": str(BIN), "data": str(postgres.data(region)), "dsn": postgres.place(region),
         "peer_dsn": f"host={region.address} port={PORT} user=postgres", "off": str(postgres.off(region))} for region in SERVING]))
    for region in SERVING:
        dsn_file = postgres.databases(region)["main"]["dsn_file"]
        cluster.equipment[region.name] = agent_file(example, region, shop, dsn_file)
        cluster.fences[region.agents[1]] = {"kind": "postgres", "dsn_file": dsn_file, "fence_timeout": "1s"}
    cluster.guarded_ports, cluster.servers = [ORDER_PORT], {}
    cluster.make_files({})
    by_hand(testbed, EAST, "fence", "install", APPLICATION, agent=1)
    testbed.start_programs()
    print_on_demand.allow_what_the_plan_needs(testbed, aws, cluster.plan_file(text := plan(example, shop)))
    testbed.apply_plan(text)
    testbed.watch_until_ready()
    aws.request("FAULT", "throttled", "1000000")
    threading.Thread(target=print_on_demand.approve_all, args=[testbed], daemon=True).start()
    return shop


def control(shop: Shop, *words: str) -> str:
    return shop.aws.request("AURORA", APPLICATION, *words)


def plan(example: str, shop: Shop) -> str:
    """With the test cluster's names and times, and drills that only operators start."""
    text = (EXAMPLES / f"aurora-{example}.yaml").read_text().replace(example, APPLICATION)
    detection, endpoint = PLAN[PLAN.index("detection:"):PLAN.index("\nchecks:")], f'endpoint: "{shop.aws.endpoint}"'
    for old, new in {
        f"https://east.{NAME}": f"http://{EAST.address}", f"https://west.{NAME}": f"http://{WEST.address}",
        "detection: {lease: {handover: 30s}}\n": f"{detection.rstrip()}\n  cool_down: 1s\n",
        "with: {zone": f"with: {{{endpoint}, zone", "ttl: 30": "ttl: 2",
        "\nchecks:\n": f"\nchecks:\n  steering: {{uses: route53.steering, with: {{{endpoint}}}, every: 2s}}\n",
    }.items():
        text = changed(text, old, new)
    text = text.replace("window:", "stay: 1s, blocked: [2020-01-01..2099-01-01], window:")
    return text[:text.index("communications:")] + "communications: {channels: {log: {uses: log}}}\n"


def agent_file(example: str, region: Region, shop: Shop, dsn_file: str) -> str:
    text = (EXAMPLES / f"aurora-{example}/{WEST.name}.yaml").read_text()
    text = text[text.index("databases:"):]
    for old, new in {
        example: APPLICATION, WEST.name: region.name, "/etc/holdfast/main.dsn": dsn_file,
        f"/srv/{APPLICATION}/ops": str(shop.directory / "npm"), "aurora: {": f'aurora: {{endpoint: "{shop.aws.endpoint}", ',
    }.items():
        text = text.replace(old, new)
    return text


def expect_served(testbed: World, shop: Shop, region: Region, since: float) -> None:
    testbed.wait_for(f"the name to lead to {region.name}", lambda: testbed.names.changed_to(region, since))
    testbed.wait_for_orders(region)
    expect(f"scale-up {region.name}" in shop.scripts, f"the application is scaled up there: {shop.scripts}")


def a_lost_region_fails_over_with_one_writer(testbed: World, shop: Shop, outcome: str = "succeeded") -> None:
    east = shop.postgres.start_customer("customer-east", EAST, EAST, first=10**9)
    west = shop.postgres.start_customer("customer-west", WEST, WEST, first=2 * 10**9)
    testbed.wait_for("orders to be taken in the east", lambda: orders(east))
    shop.aws.request("FAULT", "lost FailoverGlobalCluster", "1")
    shop.aws.request("FAULT", f"region {EAST.name}", "1000000")
    cut = time.time()
    network.cut_off(EAST)
    ended = testbed.record("execution.ended", since=cut)
    expect(ended["outcome"] == outcome, f"the runbook ends as {outcome}: {ended}")
    expect_served(testbed, shop, WEST, cut)
    testbed.wait_for("the new primary to take orders", lambda: orders(west))
    committed, _ = testbed.recorded("failover.epochCommitted", cut)
    expect(shop.postgres.ask(EAST, "SHOW transaction_read_only") == "off", "Aurora has not fenced the old primary")
    expect(all(one.asked < committed for one in orders(east)), "Holdfast's fence has")
    testbed.cluster.units.kill("customer-east", "customer-west")
