"""A backup saves each Redis that it can, and empties none. One that stops services breaks no shared network, and warns.

A restore leaves no newer override file.
"""

from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers
from testbed.support.answer import DONE, expect

SECONDS = 150

SERVICES = """\
  saving: {image: "redis:7", command: [redis-server]}
  wrapped: {image: "redis:7", command: [bash, -c, "redis-server; echo ended"], stop_grace_period: 1s}
  guarded: {image: "redis:7", command: [redis-server, --requirepass, secret]}
  unsaved: {image: "redis:7", command: [redis-server, --save, ""]}
  tuned: {image: "redis:7", command: [redis-server, --save, ""]}
  locked: {image: "redis:7", command: [redis-server, --save, "", --requirepass, secret]}
  vpn: {image: "web:1", command: [sleep, 1d], init: true}
  gateway: {image: "web:1", command: [sleep, 1d], init: true}
  deaf: {image: "web:1", command: [sleep, 1d], stop_grace_period: 1s}
"""
CLIENTS = dict.fromkeys(("saving", "wrapped", "unsaved", "tuned"), "redis-cli") | dict.fromkeys(("locked", "guarded"), "REDISCLI_AUTH=secret redis-cli")


def run(servers: Servers) -> None:
    blog = Blog(servers.add("home"))
    blog.install()
    blog.engine.load("redis:7")
    file = blog.file("compose.yaml")
    text = file.read_text().replace("services:\n", "services:\n" + SERVICES, 1).replace("PGHOST: db", "PGHOST: vpn")
    file.write_text(text.replace("image: postgres:15", "image: postgres:15\n    network_mode: service:vpn"))
    blog.up().write(1)
    blog.shell("docker run --detach --name guest --network container:blog-gateway-1 web:1 sleep 1d")
    plan = Plan(blog).init()

    blog.shell("mount -t tmpfs none /var/spool; mkdir /var/spool/cron; echo '0 3 * * * docker system prune -f' >/var/spool/cron/root")
    blog.inside("tuned", "redis-cli config set appendonly yes")
    for service, client in CLIENTS.items():
        blog.inside(service, f"{client} set job queued")
    plan.configure(cold_copy=["deaf"])
    plan.attempt(*plan.take).must_be(DONE, "deaf was killed", "/var/spool/cron/root")
    plan.configure(cold_copy=[])
    for service, client in CLIENTS.items():
        blog.inside(service, f"{client} set newer queued")
    plan.attempt(*plan.take).must_be(DONE, "what unsaved holds in memory is not covered", "not covered: what tuned holds in memory")
    for service, client in CLIENTS.items():
        expect(blog.inside(service, f"{client} get job") == "queued\n", f"{service} keeps its data")

    expect(blog.read() == [1], "the database is still reachable")
    expect("eth0" in blog.shell("docker exec guest cat /proc/net/dev"), "the outside container keeps its network")
    blog.shell("docker rm --force guest")

    override = blog.file("compose.override.yaml")
    override.write_text("volumes: {uploads: {name: empty}}\n")
    plan.run(*plan.restore)
    for service in "saving", "wrapped", "guarded":
        expect(blog.inside(service, f"{CLIENTS[service]} get newer") == "queued\n", f"the newest key of {service} is restored")
    expect(not override.exists() and blog.read() == [1], "the newer override file is gone")
    plan.execution("undo", plan.last_execution())
    expect(override.exists(), "an undo brings it back")
