"""Gitea is backed up to a bucket under write load, drilled, and recovered on a blank server."""

from testbed.compose.load import Load
from testbed.compose.plans import Plan
from testbed.compose.projects import Gitea
from testbed.compose.servers import BUCKET, Servers

SECONDS = 240


def run(servers: Servers) -> None:
    servers.start_bucket()
    gitea = Gitea(servers.add("home")).up()
    load = Load(gitea)
    with load.running():
        plan = Plan(gitea, BUCKET).init()
    plan.expect_methods(hotCopies=["db"])
    plan.run(*plan.drill)

    gitea.engine.kill()
    recovered = gitea.on(servers.add("blank"))
    plan.recover(recovered.engine)
    load.expect_recovered(recovered)
    recovered.request("/ada/notes/raw/README.md")
    recovered.write(0)
