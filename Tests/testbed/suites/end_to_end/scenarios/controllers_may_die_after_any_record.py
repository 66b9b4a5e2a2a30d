"""The example plan for AWS has the same outcome if the controller repeatedly crashes right after a journal record."""

import sqlite3
from contextlib import closing

from testbed.clusters.printshop.aws_incidents import STORIES, WITH_COMMANDS
from testbed.clusters.printshop.cluster import CONTROLLER
from testbed.clusters.printshop.deaths import Deaths
from testbed.clusters.printshop.print_on_demand import begin
from testbed.clusters.printshop.world import World

SECONDS = 400
DATABASE = "coordination.sqlite"


def run(testbed: World) -> None:
    shop = begin(testbed)
    count = 0
    for story in STORIES:
        if story in WITH_COMMANDS:
            testbed.prove(story, shop)
            continue
        with Deaths(testbed.cluster, [CONTROLLER], DATABASE, 3, lambda: records(testbed)) as deaths:
            testbed.prove(story, shop)
        count += deaths.count
    testbed.wait_for("a controller to lead", lambda: set(testbed.verdicts().values()) - {None})
    print(f"the controller died {count} times")


def records(testbed: World) -> int:
    """Excludes the records that each startup adds."""
    with closing(sqlite3.connect(testbed.cluster.data_directory() / DATABASE)) as database:
        query = "SELECT count(*) FROM journal WHERE instr(bytes, CAST('leaderElected' AS BLOB)) = 0"
        return int(database.execute(query).fetchone()[0])
