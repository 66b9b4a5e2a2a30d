"""An image that the engine cannot export costs neither the backup nor the restore of the data."""

from testbed.compose.engine import PACKAGES
from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers
from testbed.support.answer import DONE, FAILED, expect

SECONDS = 90

SHIM = f"""#!/bin/sh
[ "$1" = save ] || exec '{PACKAGES}/usr/bin/docker' "$@"
echo "a layer is missing" >&2
exit 1
"""


def run(servers: Servers) -> None:
    blog = Blog(servers.add("home")).up()
    blog.write(1)
    plan = Plan(blog).init()
    blog.shell("docker commit blog-web-1 web:2; sed -i s/web:1/web:2/ compose.yaml")
    blog.up().write(2)
    blog.engine.run("install", "/dev/stdin", blog.engine.directory / "bin/docker", input=SHIM)
    taken = plan.attempt(*plan.take).must_be(DONE, "not covered: the image web:2")
    expect("postgres:15" not in taken.text, "the unchanged image is that of the earlier backup")
    plan.attempt("ready", plan.file).must_be(FAILED, "the image web:2")
    blog.write(3)
    plan.run(*plan.restore)
    expect(blog.read() == [1, 2], "the data is restored with the image that the engine has")
