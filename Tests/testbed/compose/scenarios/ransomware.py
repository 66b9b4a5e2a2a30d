"""An attacker uses the host's key on the bucket. With the recovery sheet, one command brings back the project from before that."""

from testbed.compose.plans import Plan, holdfast
from testbed.compose.projects import Blog
from testbed.compose.servers import GATEWAY, Servers
from testbed.services.storage import KEY, Minio
from testbed.support.answer import DONE, expect

SECONDS = 120


def run(servers: Servers) -> None:
    minio = Minio(servers.directory, GATEWAY)
    servers.credentials = KEY
    blog = Blog(servers.add("home"))
    blog.install()
    blog.shell("git init -q .")
    blog.up().write(1)
    plan = Plan(blog, minio.create("backups")).init()
    plan.run(*plan.drill)
    plan.run(*plan.restore)
    plan.run(*plan.take)
    sheet = servers.directory / "sheet"
    sheet.write_text(blog.shell("cat .holdfast/blog/recovery-sheet.yaml"))
    before = minio.attack("backups")

    servers.credentials = {}
    clone = blog.on(servers.add("blank"))
    holdfast(clone.engine, "recover", str(sheet), "--as-of", before, "--source-stopped").must_be(DONE, "rolled back", "restored the journal")
    expect(clone.read() == [1], "the post is back")
    Plan(clone).run(*plan.drill)
