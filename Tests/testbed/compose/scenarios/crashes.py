"""Services start again however a backup ends, and an interrupted switch can be completed or undone."""

import signal

from testbed.compose.breakpoints import Breakpoints, crash, expect_end
from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import BUCKET, Servers
from testbed.support.answer import FAILED, expect
from testbed.support.claims import wait_for

SECONDS = 360
PAUSE = "^stop "


def run(servers: Servers) -> None:
    bucket = servers.start_bucket()
    blog = Blog(servers.add("home")).up()
    blog.write(1)
    plan = Plan(blog, BUCKET).init()
    breakpoints = Breakpoints(plan)

    with breakpoints.after(PAUSE, plan.take) as backup:
        expect(not blog.serves(), "the backup has stopped the blog")
        crash(backup)
    wait_for("the watchdog to start the blog", lambda: blog.serves() and not blog.shell("find .holdfast -name app.stopped"))

    plan.configure(max_downtime="10s")
    with breakpoints.after(PAUSE, plan.take) as backup:
        bucket.process.send_signal(signal.SIGSTOP)
    wait_for("the blog to start while the repository hangs", blog.serves)
    bucket.process.send_signal(signal.SIGCONT)
    expect_end(backup, FAILED, "max_downtime")
    plan.configure(max_downtime="15m")

    with breakpoints.after(PAUSE, plan.take):
        blog.engine.reboot()
    expect("web" not in blog.compose("ps", "--services"), "Docker does not start a stopped service after a reboot")
    plan.run("schedule", "run", plan.file)
    wait_for("the timer's command to start the blog", blog.serves)

    blog.write(2)
    with breakpoints.after("^compose --project-name=blog .* create$", plan.restore) as restore:
        crash(restore)
    execution = plan.last_execution()
    plan.execution("abort", execution)
    plan.execution("undo", execution)
    expect(blog.read() == [1, 2], "a switch that is killed after it has moved the data can be undone")

    with breakpoints.after("^rm --force [0-9a-f]", plan.restore) as restore:
        crash(restore)
    plan.run(*plan.restore)
    expect(blog.read() == [1], "a switch that is killed after it has removed the containers is resumed")
