"""The repairs of the example plan for AWS have the same outcome if agents crash whenever they persist a step's state."""

from testbed.clusters.printshop.agent_crashes import run_with_crashing_agents
from testbed.clusters.printshop.aws_incidents import REPAIRS
from testbed.clusters.printshop.world import World

SECONDS = 350


def run(testbed: World) -> None:
    run_with_crashing_agents(testbed, REPAIRS)
