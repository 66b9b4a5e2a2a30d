"""A recovery has the inline config that was running, and does not run a failed job again."""

from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers
from testbed.support.answer import expect

SECONDS = 80

OVERRIDE = """
services:
  web: {configs: [{source: site, target: /etc/site.conf}]}
  job: {image: "web:1", command: [sh, -c, "echo ran >>/uploads/job; exit 1"], volumes: ["uploads:/uploads"]}
configs:
  site: {content: "running, for $$5"}
"""


def run(servers: Servers) -> None:
    blog = Blog(servers.add("home"))
    blog.install()
    blog.file("compose.override.yaml").write_text(OVERRIDE)
    blog.up().write(1)
    blog.shell("sed -i s/running/edited/ compose.override.yaml")
    plan = Plan(blog).init()
    recovered = blog.on(servers.add("blank"))
    plan.recover(recovered.engine)
    found = recovered.inside("web", "cat /uploads/job /etc/site.conf")
    expect(found == "ran\nrunning, for $5", f"the job has run once, and the config is the applied one: {found}")
