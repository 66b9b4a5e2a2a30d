"""With Docker's containerd image store and Compose 5, a project is drilled, restored, undone, and recovered on a blank server."""

from testbed.compose.plans import Plan
from testbed.suites.current.blog import Blog, add
from testbed.suites.current.versions import expect_version
from testbed.support.answer import expect

SECONDS = 150
WORLD = "testbed.compose.servers:Servers"


def compose_module(engine):
    """conda-forge's build calls its version `dev`, but the path of its Go module ends with the major version."""
    template = '{{range .ClientInfo.Plugins}}{{if eq .Name "compose"}}{{.Path}}{{end}}{{end}}'
    plugin = engine.run("docker", "info", "--format", template)
    return engine.run("grep", "-aoP", r"^mod\t\K\S+", plugin.strip())


def run(servers):
    blog = Blog(add(servers, "home")).up()
    expect_version("Docker", blog.engine.run("docker", "version", "--format", "{{.Server.Version}}"))
    expect_version("Compose", compose_module(blog.engine))
    expect_version("PostgreSQL", blog.inside("web", "psql -Atc 'SHOW server_version'"))
    blog.write(1)
    blog.write(2)
    plan = Plan(blog).init()
    plan.expect_methods(hotCopies=["db"])
    plan.run(*plan.drill)
    plan.expect_no_copy()

    blog.write(3)
    blog.inside("web", "psql -c 'DELETE FROM posts WHERE number = 1'; rm /uploads/1.txt")
    plan.run(*plan.restore)
    expect(blog.read() == [1, 2], "the restore brings back the rows and files of the backup")
    plan.execution("undo", plan.last_execution())
    expect(blog.read() == [2, 3], "the undo brings back the replaced data")

    blog.engine.kill()
    recovered = blog.on(add(servers, "blank"))
    plan.recover(recovered.engine)
    recovered.write(4)
    expect(recovered.read() == [1, 2, 4], "the blank server has the rows and files of the backup, and accepts writes")
