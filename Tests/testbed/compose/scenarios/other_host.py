"""A restore keeps a renewed certificate and a connected network, and a recovery copes with a different host."""

from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers
from testbed.support.answer import DONE, FAILED, expect

SECONDS = 120

OVERRIDE = """\
services:
  web: {volumes: ["/srv/live.pem:/site.pem:ro", "/run/dbus/id:/etc/group:ro"], ports: ["10.8.0.1:81:80"]}
  job: {extends: {file: base.yaml, service: job}}
"""


def run(servers: Servers) -> None:
    blog = Blog(servers.add("home"))
    blog.install()
    blog.shell("echo old >/srv/1.pem; ln -s 1.pem /srv/live.pem; mkdir -p /run/dbus; cp /etc/group /run/dbus/id")
    blog.file("compose.override.yaml").write_text(OVERRIDE)
    blog.file("base.yaml").write_text('services: {job: {image: "web:1", command: "true"}}')
    blog.shell("ip address add 10.8.0.1/32 dev lo")
    blog.up().write(1)
    blog.shell("echo notes >untracked; docker network create --subnet 10.9.0.0/24 proxy; docker network connect --alias site proxy blog-web-1")
    blog.shell("chown 1000 .; chmod 700 .")
    plan = Plan(blog).init()

    plan.configure(cold_copy=["db"])
    blog.shell("mv /run/dbus/id /run/id")
    plan.attempt(*plan.take).must_be(FAILED, "web may not start again")
    blog.shell("mv /run/id /run/dbus/id; ip address del 10.8.0.1/32 dev lo")
    plan.attempt(*plan.take).must_be(FAILED, "the address 10.8.0.1 is gone")

    blog.shell("echo new >/srv/2.pem; ln -sf 2.pem /srv/live.pem; sed -i s/web:1/web:2/ base.yaml")
    plan.attempt(*plan.restore).must_be(DONE, "set the image of job back to web:1")
    expect(blog.inside("web", "cat /site.pem") == "new\n", "the renewed certificate stays")
    expect(blog.shell("docker run --rm --network proxy web:1 wget -qO- http://site"), "a proxy still reaches the service")

    clone = blog.on(servers.add("blank"))
    clone.engine.run("mkdir", clone.directory)
    clone.shell("touch compose.yaml compose.override.yaml; docker network create --subnet 10.9.0.0/24 other")
    plan.recover(clone.engine)
    expect(clone.read() == [1], "it starts without the host's optional file")
    expect(clone.file("untracked").exists(), "a clone of the project gets its other files")
    expect(clone.shell("stat -c %u:%a .") == "1000:700\n", "the project directory stays private")
