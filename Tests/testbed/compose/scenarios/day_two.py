"""After random changes to a project, applied or not, every backup recovers on a blank server with all its data."""

from testbed.compose import changes
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers

SECONDS = 600


def run(servers: Servers) -> None:
    changes.run(servers.add, Blog, seed=1, count=9)
