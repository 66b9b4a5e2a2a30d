"""Services continue or start again however a backup ends, and an interrupted switch can be completed or undone."""

from pathlib import Path

from testbed.compose.breakpoints import Breakpoints, crash, expect_end
from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import BUCKET, Servers
from testbed.support.answer import FAILED, expect
from testbed.support.claims import wait_for

SECONDS = 400
PAUSE = "^stop "


def frozen(blog: Blog) -> bool:
    return bool(blog.shell("grep -l '^State:.T' /proc/[0-9]*/status 2>/dev/null || true"))


def frozen_services_continue(plan: Plan, blog: Blog) -> None:
    """The backup is held while it copies a file that keeps changing."""
    blog.compose("exec", "--detach", "web", "sh", "-c", "while :; do date >>/uploads/log; sleep 0.1; done")
    breakpoints, cut = Breakpoints(plan, Path("/usr/bin/tar")), " --create "
    with breakpoints.after(cut, plan.take) as backup:
        expect(frozen(blog), "the backup has frozen the blog")
        crash(backup)
    wait_for("the watchdog to continue the blog", lambda: not frozen(blog) and not blog.shell("find .holdfast -name app.frozen"))

    with breakpoints.after(cut, plan.take) as backup:
        blog.shell("for pid in $(grep -l 'app[.]frozen[.]lock' /proc/[0-9]*/cmdline | cut -d/ -f3); do kill -9 $pid || true; done 2>/dev/null")
        crash(backup)
    expect(frozen(blog), "without its watchdog, the blog stays frozen")
    plan.run("schedule", "run", plan.file)
    expect(not frozen(blog), "the timer's command continues it")

    with breakpoints.after(cut, plan.take) as backup:
        blog.shell("docker kill --signal CONT blog-web-1")
    expect_end(backup, FAILED, "continued or restarted during the cut")

    plan.configure(max_downtime="3s")
    with breakpoints.after(cut, plan.take) as backup:
        expect_end(backup, FAILED, "max_downtime")
        expect(not frozen(blog), "a backup that gives up continues the blog")
    (blog.engine.directory / "bin/tar").unlink()


def run(servers: Servers) -> None:
    servers.start_bucket()
    blog = Blog(servers.add("home")).up()
    blog.write(1)
    plan = Plan(blog, BUCKET).init()
    frozen_services_continue(plan, blog)
    plan.configure(max_downtime="15m", cold_copy=["web"])
    breakpoints = Breakpoints(plan)

    with breakpoints.after(PAUSE, plan.take) as backup:
        expect(not blog.serves(), "the backup has stopped the blog")
        crash(backup)
    wait_for("the watchdog to start the blog", lambda: blog.serves() and not blog.shell("find .holdfast -name app.stopped"))

    plan.configure(max_downtime="10s")
    with breakpoints.after(PAUSE, plan.take) as backup:
        expect_end(backup, FAILED, "max_downtime")
    wait_for("the blog to start", blog.serves)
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
