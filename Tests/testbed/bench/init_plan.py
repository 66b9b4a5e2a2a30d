"""The print shop's plan with everything from `holdfast init` that decides when a failover begins."""

import re
from ipaddress import ip_address

from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import changed
from testbed.clusters.printshop.tool import Tool
from testbed.hosts.regions import CLUSTER, PAGE_PORT, REGIONS

#: The regions' endpoints, the timings, the checks and the trigger.
PARTS = [*(rf"^{key}:.*\n(?: .*\n)*" for key in ("regions", "detection", "checks")), r"^ +when: .*\n"]


def run_init(tool: Tool, folder: str, *options: object) -> str:
    """The plan that it writes into a new folder."""
    directory = tool.directory / folder
    # Automatic failover needs two hosts in each region. The plan names only the first.
    places = [f"--{role}={region.name}={region.address},{ip_address(region.address) + 1}"
              for role, region in zip(("active", "standby", "witness"), REGIONS, strict=True)]
    tool.run("init", CLUSTER, "--dir", directory, "--web", f"{PAGE_PORT}/api/health", *places, *options)
    return (directory / f"{CLUSTER}.yaml").read_text()


def plan_of_init(tool: Tool) -> str:
    written, plan = run_init(tool, "init"), PLAN
    for part in PARTS:
        old, new = ("".join(re.findall(part, text, re.MULTILINE)) for text in (plan, written))
        plan = changed(plan, old, new)
    return plan
