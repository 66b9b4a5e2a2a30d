"""A backup empties no Redis and warns of what its downtime puts at risk; a restore leaves no newer override file."""

from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers
from testbed.support.answer import DONE, expect

SECONDS = 150

SERVICES = """\
  saving: {image: "redis:7", command: [redis-server]}
  wrapped: {image: "redis:7", command: [bash, -c, "redis-server; echo ended"], stop_grace_period: 1s}
  unsaved: {image: "redis:7", command: [redis-server, --save, ""]}
  locked: {image: "redis:7", command: [redis-server, --save, "", --requirepass, secret]}
  deaf: {image: "web:1", command: [sleep, 1d], stop_grace_period: 1s}
"""
CLIENTS = dict.fromkeys(("saving", "wrapped", "unsaved"), "redis-cli") | {"locked": "REDISCLI_AUTH=secret redis-cli"}


def run(servers: Servers) -> None:
    blog = Blog(servers.add("home"))
    blog.install()
    blog.engine.load("redis:7")
    file = blog.file("compose.yaml")
    file.write_text(file.read_text().replace("services:\n", "services:\n" + SERVICES, 1))
    blog.up().write(1)
    plan = Plan(blog).init()

    blog.shell("mount -t tmpfs none /var/spool; mkdir /var/spool/cron; echo '0 3 * * * docker system prune -f' >/var/spool/cron/root")
    for service, client in CLIENTS.items():
        blog.inside(service, f"{client} set job queued")
    taken = plan.attempt(*plan.take).must_be(DONE, "wrapped keeps running", "deaf was killed", "/var/spool/cron/root")
    expect("saving keeps running" not in taken.text, "a Redis that saves is stopped")
    for service, client in CLIENTS.items():
        expect(blog.inside(service, f"{client} get job") == "queued\n", f"{service} keeps its data")

    override = blog.file("compose.override.yaml")
    override.write_text("volumes: {uploads: {name: empty}}\n")
    plan.run(*plan.restore)
    expect(blog.inside("saving", "redis-cli get job") == "queued\n", "the saved key is restored")
    expect(not override.exists() and blog.read() == [1], "the newer override file is gone")
    plan.execution("undo", plan.last_execution())
    expect(override.exists(), "an undo brings it back")
