"""One file, or one service, is restored and undone while the rest of the project keeps its containers and its data."""

from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers
from testbed.support.answer import DONE, FAILED, expect
from testbed.support.claims import wait_for

SECONDS = 240
RESTORE: tuple[str, ...] = ("restore", "--to", "latest")


def containers(blog: Blog) -> dict[str, str]:
    lines = blog.shell("docker ps -q | xargs docker inspect -f '{{index .Config.Labels \"com.docker.compose.service\"}} {{.State.StartedAt}}'")
    return {line.split()[0]: line.split()[1] for line in lines.splitlines()}


def uploads(blog: Blog) -> list[str]:
    return blog.inside("web", "ls /uploads").split()


def one_file(blog: Blog, plan: Plan) -> None:
    sources = blog.shell("docker inspect -f '{{range .Mounts}}{{.Destination}} {{.Source}}{{println}}{{end}}' $(docker ps -q)")
    mounts = {line.split()[0]: line.split()[1] for line in sources.splitlines() if line}
    before = containers(blog)
    blog.inside("web", "rm /uploads/1.txt")
    plan.run(*RESTORE, "--file", f"{mounts['/uploads']}/1.txt")
    expect(blog.read() == [1, 2, 3] and containers(blog) == before, "the file is back, and nothing has restarted")
    plan.run("undo")
    expect(uploads(blog) == ["2.txt", "3.txt"], "the undo takes it away again")
    plan.attempt(*RESTORE, "--file", f"{mounts['/var/lib/postgresql/data']}/PG_VERSION").must_be(FAILED, "--service db")
    plan.attempt(*RESTORE, "--file", f"{mounts['/uploads']}/9.txt").must_be(FAILED, "does not have")


def one_service(blog: Blog, plan: Plan) -> None:
    before = containers(blog)
    plan.attempt(*RESTORE, "--service", "dv").must_be(FAILED, "db")
    plan.run(*RESTORE, "--service", "db")
    expect(sorted(blog.rows()) == [1, 2] and uploads(blog) == ["2.txt", "3.txt"], "only the database is as it was")
    expect(containers(blog)["web"] == before["web"], "the other service has not restarted")
    plan.run("undo")
    expect(sorted(blog.rows()) == [1, 2, 3] and containers(blog)["web"] == before["web"], "the undo brings back only the database")

    before = containers(blog)
    plan.run(*RESTORE, "--service", "web")
    expect(sorted(blog.rows()) == [1, 2, 3] and uploads(blog) == ["1.txt", "2.txt"], "only the uploads are as they were")
    expect(containers(blog)["db"] == before["db"], "the database has not restarted")


def a_service_that_does_not_start(blog: Blog, plan: Plan) -> None:
    """Only production has the port, so the test in isolation passes."""
    blog.write(4)
    blog.shell("sed -i 's/8080:/8081:/' compose.yaml; docker compose up --detach web;"
               "nohup python3 -m http.server 8080 >/dev/null 2>&1 &")
    wait_for("another program to take the old port", lambda: blog.serves("/"))
    plan.attempt(*RESTORE, "--service", "web").must_be(FAILED, "has its previous data again")
    expect("4.txt" in uploads(blog), "the service runs on its own data")
    plan.run("discard").must_be(DONE, "stays without --delete-kept")


def run(servers: Servers) -> None:
    blog = Blog(servers.add("home")).up()
    blog.write(1)
    blog.write(2)
    plan = Plan(blog).init()
    blog.write(3)
    one_file(blog, plan)
    one_service(blog, plan)
    plan.run("discard", "--delete-kept")
    plan.expect_no_copy()
    expect(" succeeded" in plan.run("run", plan.file, "backup").text, "a backup ends as a success")
    plan.run("drill")
    expect(uploads(blog.up()) == ["1.txt", "2.txt"], "docker compose up keeps the restored data")
    a_service_that_does_not_start(blog, plan)
