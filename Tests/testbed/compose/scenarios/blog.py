"""A backup is drilled, restored in place and undone, and the project remains the user's own."""

from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers
from testbed.support.answer import FAILED, expect

SECONDS = 120


def run(servers: Servers) -> None:
    blog = Blog(servers.add("home")).up()
    blog.write(1)
    blog.write(2)
    plan = Plan(blog).init()
    plan.run(*plan.drill)
    plan.expect_no_copy()

    blog.shell("mv compose.yaml /srv")
    expect(plan.attempt("run", plan.file, "backup").code, "a backup fails without the Compose file, and must not block the restore")
    blog.shell("mv /srv/compose.yaml .")

    wrapper = "/usr/local/bin/pg_dump"
    blog.inside("db", f"echo \"psql -qc 'VACUUM FULL' blog; exec $(command -v pg_dump) \"'\"$@\"' >{wrapper}; chmod +x {wrapper}")
    plan.attempt(*plan.take).must_be(FAILED, "altered or truncated each time that pg_dump started")
    blog.inside("db", f"rm {wrapper}")

    blog.write(3)
    blog.inside("web", "psql -c 'DELETE FROM posts WHERE number = 1'; rm /uploads/1.txt")
    plan.run(*plan.restore)
    restore = plan.last_execution()
    expect(blog.read() == [1, 2], "the blog is as it was at the backup")

    blog.write(4)
    plan.run("run", plan.file, "backup")
    manifest = plan.manifest()
    expect(manifest["deployment"]["files"] == ["/srv/blog/compose.yaml"], "the next backup has the user's own Compose file")
    expect(manifest["dumps"], f"the restored database is dumped: {manifest['coldCopies']}")
    expect(blog.up().read() == [1, 2, 4], "docker compose up keeps the restored data")

    plan.execution("undo", restore)
    blog.write(5)
    expect(blog.read() == [2, 3, 5], "the undo brings back the replaced data")
    plan.run("agent", "backup", "discard", *plan.take[3:], "--delete-kept")
    plan.expect_no_copy()
    expect(blog.read() == [2, 3, 5] and "holdfast" not in blog.shell("docker images"), "a discard removes only what was kept")
