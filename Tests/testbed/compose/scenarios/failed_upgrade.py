"""A database that no longer starts is restored, and a file outside the mounts stays available."""

import re

from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers
from testbed.support.answer import expect

SECONDS = 120


def run(servers: Servers) -> None:
    blog = Blog(servers.add("home")).up()
    blog.write(1)
    plan = Plan(blog).init()
    host = blog.inside("web", "cat /etc/hostname")
    blog.inside("web", "echo notes >/notes.db")
    blog.shell("docker stop blog-db-1; echo 14 >/var/lib/docker/volumes/blog_database/_data/PG_VERSION; docker start blog-db-1")
    [image] = re.findall(r"warning: /notes.db of web .* kept in the image (\S+)", plan.run(*plan.restore).text)
    expect(blog.read() == [1], "the backup is restored without an override")
    expect(blog.inside("web", "cat /etc/hostname") == host, "the generated host name is kept")
    expect(blog.shell(f"docker run --rm {image} cat /notes.db") == "notes\n", "the image has the file")

    blog.write(2)
    blog.file("second.yaml").write_text('services: {other: {image: "web:1", command: [sleep, 1d], init: true}}')
    blog.compose("--file", "second.yaml", "up", "--detach")
    expect("blog-other-1 is not in the backup" in plan.run(*plan.restore).text, "a removed service is named")
    plan.execution("undo", plan.last_execution())
    expect(blog.read() == [1, 2] and "blog-other-1" in blog.shell("docker ps"), "an undo starts the services of both files")
