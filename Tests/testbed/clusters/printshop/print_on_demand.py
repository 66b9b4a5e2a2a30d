"""The print-on-demand application on AWS, with the plan and the agents' files of deploy/examples."""

import json
import re
import threading
import time
from dataclasses import dataclass
from pathlib import Path

from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.deaths import Deaths, crash
from testbed.clusters.printshop.plans import changed
from testbed.clusters.printshop.postgres import Postgres
from testbed.clusters.printshop.rds import RDS
from testbed.clusters.printshop.world import World
from testbed.hosts.network import inside
from testbed.hosts.regions import APPLICATION, EAST, NAME, ORDER_PORT, SERVING, WEST, WITNESS, Region
from testbed.paths import DEPLOY
from testbed.services import aws_account
from testbed.services.aws import AWS
from testbed.services.aws_account import BUCKETS, INSTANCES, STATIC, api
from testbed.support.answer import DONE, expect
from testbed.support.programs import DEADLINE, Failure

EXAMPLES = DEPLOY / "examples"
WRITES = ("SELECT holdfast.is_permitted() AND NOT pg_is_in_recovery()", "t")
#: The application's scripts: each leaves a line, and the smoke tests ask for a page.
NPM = """#!/bin/sh
echo "${AWS_REGION:+$AWS_REGION }$*" | sed 's,--prefix [^ ]* ,,' >>"$(dirname "$0")/npm.runs"
case $* in *test:smoke*) for url; do :; done; exec curl -fsS --noproxy '*' --max-time 10 "$url/api/health" ;; esac
"""


@dataclass
class Shop:
    """The fixtures that scenarios need besides the test cluster."""

    aws: AWS
    postgres: Postgres
    directory: Path

    @property
    def scripts(self) -> list[str]:
        """Those of the application that have run."""
        return (self.directory / "npm.runs").read_text().splitlines()


def begin(testbed: World) -> Shop:
    """Sets up everything and waits until the east is healthy. From then on AWS throttles and delays responses."""
    aws, cluster = start_aws(testbed, NPM), testbed.cluster
    distributions = aws_account.fill(aws, testbed.directory, SERVING)
    postgres = Postgres(testbed, question=WRITES)
    RDS(aws, postgres).start()
    for region in SERVING:
        cluster.assets[region.name] = f"{aws.endpoint}/origin/{BUCKETS[region.name]}"
        dsn_file = postgres.databases(region)["main"]["dsn_file"]
        cluster.equipment[region.name] = agents_file(f"print-on-demand/{region.name}.yaml", aws, dsn_file, testbed.directory, distributions)
        # The first agent guards the shop's port, and the second the database.
        cluster.fences[region.agents[1]] = {"kind": "postgres", "dsn_file": dsn_file, "fence_timeout": "1s"}
    cluster.guarded_ports, cluster.servers = [ORDER_PORT], {}
    cluster.make_files({})
    by_hand(testbed, EAST, "fence", "install", APPLICATION, agent=1)
    testbed.start_programs()
    for region in SERVING:
        by_hand(testbed, region, "service", "manifest", "assets")
    allow_what_the_plan_needs(testbed, aws, cluster.plan_file(text := warm_plan(aws, distributions)))
    testbed.apply_plan(text)
    testbed.watch_until_ready()
    for fault in "throttled", "late":
        aws.request("FAULT", fault, "1000000")
    threading.Thread(target=approve_all, args=[testbed], daemon=True).start()
    return Shop(aws, postgres, testbed.directory)


def start_aws(testbed: World, npm: str) -> AWS:
    """The network, an empty account, and the application's scripts."""
    testbed.build()
    aws = AWS(testbed.directory)
    (testbed.directory / "npm").write_text(npm)
    (testbed.directory / "npm").chmod(0o755)
    testbed.cluster.environment = {"AWS_SHARED_CREDENTIALS_FILE": str(aws.credentials), "AWS_EC2_METADATA_DISABLED": "true"}
    return aws


# The files of deploy/examples, in this test cluster

def warm_plan(aws: AWS, distributions: list[str]) -> str:
    text, place = plan("print-on-demand.yaml", aws, distributions), f'endpoint: "{aws.endpoint}"'
    for old, new in {
        "https://west.printapp.example.com": f"http://{WEST.address}",
        "d-f6g7h8i9j0.execute-api.us-west-2.amazonaws.com": api(WEST),
        "  daily-state:": f"  steering: {{uses: route53.steering, with: {{{place}}}, every: 2s}}\n  daily-state:",
        "stay: 1h": "stay: 1s",
    }.items():
        text = changed(text, old, new)
    return text


def plan(example: str, aws: AWS, distributions: list[str]) -> str:
    """With timings that hold on a busy machine, no notifications, and only manual drills."""
    text = (EXAMPLES / example).read_text()
    detection = PLAN[PLAN.index("detection:"):PLAN.index("\nchecks:")]
    place = f'endpoint: "{aws.endpoint}", '
    for old, new in {
        "https://east.printapp.example.com": f"http://{EAST.address}",
        "detection: {lease: {handover: 30s}}\n": f"{detection.rstrip()}\n  cool_down: 1s\n",
        "with: {namespace": f"with: {{{place}namespace",
        "with: {group": f"with: {{{place}group",
        "with: {zone": f"with: {{{place}zone",
        "d-a1b2c3d4e5.execute-api.us-east-1.amazonaws.com": api(EAST),
        "keep: 7d": "keep: 2d",
        "for: 10m": "for: 15s",
        "    down_after: 1\n": "    down_after: 1\n    every: 2s\n",
        "distribution: EDFDVBD6EXAMPLE": f"{place}distribution: {distributions[0]}",
        "distribution: E2QWRUHAPOMQZL": f"{place}distribution: {distributions[1]}",
    }.items():
        text = changed(text, old, new)
    for old, new in {
        f"https://{STATIC}": f"http://{STATIC}:5000", f"https://{NAME}": f"http://{NAME}", "for: 1m": "for: 4s",
        "every: 30s, timeout: 15s": "every: 2s, timeout: 15s", "every: 10s": "every: 1s", "backoff: 30s": "backoff: 2s",
    }.items():
        text = text.replace(old, new)
    # No drill comes due on schedule.
    text = re.sub(r"(?m)^(  [\w-]+: \{scenario: .*)\}$", r"\1, blocked: [2020-01-01..2099-01-01]}", text)
    return text[:text.index("communications:")] + "communications: {post_mortem: 3d, channels: {incidents: {uses: log}}}\n"


def agents_file(example: str, aws: AWS, dsn_file: str, directory: Path, distributions: list[str]) -> str:
    """Without the fence, which the test cluster gives each agent."""
    text = (EXAMPLES / example).read_text()
    zone = aws.call("route53", "list_hosted_zones")["HostedZones"][0]["Id"].split("/")[-1]
    text = text[text.index("databases:"):].replace("Z0123456789ABC", zone)
    for old, new in {
        "/etc/holdfast/main.dsn": dsn_file, "/srv/infrastructure": str(directory / "infrastructure"),
        "origin/main": "main", "EDFDVBD6EXAMPLE": distributions[0], "E2QWRUHAPOMQZL": distributions[1],
        "npm": str(directory / "npm"), "/srv/printapp": str(directory),
    }.items():
        text = text.replace(old, new)
    text = re.sub("(parameter_store|lambda|s3|cloudfront|cloudformation|rds|source): {", rf'\1: {{endpoint: "{aws.endpoint}", ', text)
    return str(changed(text, "    rds:\n", f'    rds:\n      endpoint: "{aws.endpoint}"\n'))


def allow_what_the_plan_needs(testbed: World, aws: AWS, file: Path) -> None:
    """From now on each region has the rights that `holdfast plan iam` prints for it, and no others."""
    options = [option for region in SERVING for option in ("--agent", str(testbed.directory / f"{region.agents[0]}.yaml"))]
    printed = json.loads(testbed.cluster.tool.run("plan", "iam", str(file), *options, "--output", "json"))
    for region, one in zip((WITNESS, *SERVING), printed, strict=True):
        aws.request("POLICY", region.address, json.dumps(one["policy"]))


# Operator actions and their expected results

def approve_all(testbed: World) -> None:
    """An operator who approves every request of a scenario."""
    while True:
        for one in testbed.journal.all("question.asked", lambda fields: "scenario" in fields["subject"]):
            if not testbed.journal.all("question.answered", lambda fields, one=one: fields["question"] == one["id"]):
                testbed.order("approve", one["id"])
        time.sleep(0.2)


def by_hand(testbed: World, region: Region, *words: str, agent: int = 0) -> str:
    """What an administrator does on the host of an agent there."""
    environment = [f"{name}={value}" for name, value in testbed.cluster.environment.items()]
    command = [str(testbed.cluster.binaries / "holdfast-agent"), *words, "--config", str(testbed.directory / f"{region.agents[agent]}.yaml")]
    return str(inside(region, "timeout", str(DEADLINE), "env", *environment, *command))


def expect_runbook(testbed: World, scenario: str, since: float, is_disturbed: bool = True) -> None:
    """The scenario runs once and succeeds, although the agent that received its first step is killed."""
    # The steps before the fence of a planned move are an execution of their own.
    started = testbed.record("execution.started", 2 * DEADLINE, since, lambda one: one["scenario"] == scenario and "preparing" not in one)
    if is_disturbed:
        step = testbed.record("execution.stepStarted", matches=lambda fields: fields["execution"] == started["id"] and "agent" in fields)
        crash(testbed.cluster, step["agent"])
    # A hook that a crash interrupts is inspected for 30 s before the operator is asked.
    seconds = 2 * DEADLINE + 30 * Deaths.MOST
    try:
        ended = testbed.record("execution.ended", seconds, since, lambda fields: fields["execution"] == started["id"])
    except Failure as failure:
        steps = [fields for _, _, fields in testbed.journal.events if fields.get("execution") == started["id"]]
        raise Failure(f"{failure}\nthe last records of {started['id']}: {steps[-4:]}") from None
    expect(ended["outcome"] == "succeeded", f"{scenario} succeeds: {ended}")


def expect_served(testbed: World, shop: Shop, region: Region) -> None:
    """The application is deployed in that region, uses the standalone database instance there, and receives customer traffic."""
    aws = shop.aws
    instance = aws.call(f"rds@{region.name}", "describe_db_instances", DBInstanceIdentifier=INSTANCES[region.name])["DBInstances"][0]
    expect("ReadReplicaSourceDBInstanceIdentifier" not in instance, f"{INSTANCES[region.name]} is no replica any more")
    expect(instance["MultiAZ"], "it has a standby in another zone")
    host = aws.call(f"ssm@{region.name}", "get_parameter", Name="/printapp/prod/db-host")["Parameter"]["Value"]
    expect(host == instance["Endpoint"]["Address"], f"the parameter has its address, not {host}")
    wanted = {f"{region.name} run deploy:prod", f"{region.name} run restart:prod", f"run test:smoke -- --url http://{region.address}"}
    expect(wanted <= set(shop.scripts), f"the application's scripts have run: {shop.scripts}")
    testbed.wait_for_orders(region)
    expect(testbed.token().endswith(f"region={region.name}"), f"the name leads to {region.name}")


def expect_nothing_refused(shop: Shop) -> None:
    refusals = json.loads(shop.aws.request("REFUSALS"))
    expect(not refusals, f"every request is as AWS's models and the printed policies allow it: {sorted(set(refusals))}")


def version(shop: Shop, function: str, region: Region = EAST) -> str:
    return str(shop.aws.call(f"lambda@{region.name}", "get_alias", FunctionName=function, Name="live")["FunctionVersion"])


def distribution(aws: AWS) -> str:
    """To which the name leads."""
    for one in aws.call("cloudfront", "list_distributions")["DistributionList"]["Items"]:
        settings = aws.call("cloudfront", "get_distribution_config", Id=one["Id"])["DistributionConfig"]
        if STATIC in settings["Aliases"].get("Items", []):
            return str(one["Id"])
    raise Failure(f"{STATIC} leads to no distribution")


def command(testbed: World, *words: str) -> None:
    testbed.order(*words).must_be(DONE)
