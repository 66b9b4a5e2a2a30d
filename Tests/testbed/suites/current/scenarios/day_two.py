"""The Compose suite's random changes, with Docker's containerd image store, Compose 5 and the layout of postgres:18."""

from functools import partial

from testbed.compose import changes
from testbed.suites.current.blog import Blog, add

SECONDS = 600
WORLD = "testbed.compose.servers:Servers"


def run(servers):
    changes.run(partial(add, servers), Blog, seed=2, count=9)
