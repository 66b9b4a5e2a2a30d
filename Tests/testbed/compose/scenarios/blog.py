"""A backup is drilled, restored in place and undone, and the project remains the user's own."""

from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers
from testbed.support.answer import expect

SECONDS = 120


def run(servers: Servers) -> None:
    blog = Blog(servers.add("home")).up()
    blog.write(1)
    blog.write(2)
    plan = Plan(blog).init()
    plan.run(*plan.drill)
    plan.expect_no_copy()
    report = " ".join(plan.run("report", plan.last_execution(), "--plan", plan.file).text.split())
    expect(blog.page in report and blog.text in report and "was not started" not in report, f"the report names the page: {report}")

    # Without a login, the database is frozen and copied.
    wrapper = "/usr/local/bin/psql"
    blog.inside("db", f"echo 'exit 2' >{wrapper}; chmod +x {wrapper}")
    plan.run(*plan.take)
    plan.expect_methods(coldCopies=["db"])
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
    plan.expect_methods(hotCopies=["db"])
    expect(blog.up().read() == [1, 2, 4], "docker compose up keeps the restored data")

    plan.execution("undo", restore)
    blog.write(5)
    expect(blog.read() == [2, 3, 5], "the undo brings back the replaced data")
    plan.run("agent", "backup", "discard", *plan.take[3:], "--delete-kept")
    plan.expect_no_copy()
    expect(blog.read() == [2, 3, 5] and "holdfast" not in blog.shell("docker images"), "a discard removes only what was kept")
