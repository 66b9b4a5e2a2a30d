"""Every kind of mount and setting survives a restore, its undo, and a recovery on a blank server."""

import shutil

from testbed.compose.plans import Plan
from testbed.compose.projects import EXAMPLES, Blog
from testbed.compose.servers import Servers
from testbed.support.answer import FAILED, expect

SECONDS = 180

SET_UP = """
mkdir -p data/inner data/cache /srv/storage/linked /srv/disk
mount -t tmpfs none /srv/disk
ln -s /srv/storage/linked link
touch single token
echo FROM_FILE=saved >/srv/storage/web.env
"""

FILES = "/mnt/outer/value /mnt/inner/value /mnt/single /mnt/link/value /mnt/disk/value /mnt/anonymous/value"


def change(blog: Blog, value: str) -> None:
    blog.inside("web", f"echo {value} | tee {FILES} /mnt/outer/cache/value")
    blog.shell(f"echo {value} >token; echo FROM_FILE={value} >/srv/storage/web.env")


def expect_state(blog: Blog, value: str, records: list[int]) -> None:
    found = blog.inside("web", f"cat {FILES} /mnt/outer/inner/value /run/secrets/token").split()
    expect(found == [value] * 8, f"each mount has the {value} data: {found}")
    found = blog.shell("readlink link; cat link/value /srv/storage/web.env data/job").split()
    expect(found == ["/srv/storage/linked", value, f"FROM_FILE={value}", "ran"], f"the files agree, and the job ran once: {found}")
    found = blog.inside("web", 'printf "%s\\n" "$PRICE" "$FROM_SHELL" "$FROM_FILE"').splitlines()
    expect(found == ["$5 or ${MORE} or $$", "typed", "saved"], f"the variables are those of the first container: {found}")
    shown = blog.shell("docker inspect -f '{{.Config.Cmd}} {{.Config.Labels.origin}}' blog-web-1; docker port blog-web-1 81")
    expect(shown.endswith("-r typed] typed\n127.0.0.1:8081\n"), f"so are its command, labels and ports: {shown}")
    expect(blog.read() == records, f"the blog has the records {records}")


def run(servers: Servers) -> None:
    blog = Blog(servers.add("home"))
    blog.install()
    shutil.copy(EXAMPLES / "layouts/compose.override.yaml", blog.file("."))
    blog.shell(SET_UP)
    blog.engine.environment |= {"FROM_SHELL": "typed", "ADDRESS": "127.0.0.1"}
    blog.up().write(1)
    del blog.engine.environment["FROM_SHELL"], blog.engine.environment["ADDRESS"]
    change(blog, "saved")
    plan = Plan(blog).init()
    plan.configure(exclude=["./data/cache"], cold_copy=["db"])
    plan.run(*plan.take)
    plan.expect_methods(coldCopies=["db"])

    blog.wait()
    blog.write(2)
    change(blog, "later")
    blog.shell("rm link")
    plan.run(*plan.restore)
    expect_state(blog, "saved", [1])
    expect(blog.shell("cat data/cache/value") == "later\n", "a restore keeps what is excluded")

    undo = ("executions", "undo", plan.last_execution(), "--plan", plan.file, "--reason", "a test")
    plan.attempt(*undo).must_be(FAILED, "has created the link")
    plan.run(*undo, "--retry", "switch-app")
    expect_state(blog, "later", [1, 2])
    expect(blog.shell("cat data/cache/value") == "later\n", "an undo keeps what is excluded")

    blog.engine.kill()
    recovered = blog.on(servers.add("blank"))
    plan.recover(recovered.engine)
    expect_state(recovered, "saved", [1])
    expect(not recovered.file("data/cache/value").exists(), "what is excluded is not in the backup")
