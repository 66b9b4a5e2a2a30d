"""With `cold_copy`, a backup fails until the services that it has restarted work again. By default it restarts none."""

from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers
from testbed.support.answer import DONE, FAILED, expect
from testbed.support.claims import wait_for

SECONDS = 160


def run(servers: Servers) -> None:
    blog = Blog(servers.add("home"))
    blog.install()
    blog.file("start.sh").write_text("exec httpd -f -p 80 -u www-data -h /site\n")
    blog.file("compose.override.yaml").write_text('services: {web: {command: sh /start.sh, volumes: ["./start.sh:/start.sh"]}}')
    blog.up().write(1)
    plan = Plan(blog).init()
    blog.shell("sed -i s/httpd/typo/ start.sh")
    plan.attempt(*plan.take).must_be(DONE, "start.sh was replaced")
    expect(blog.read() == [1], "the service still runs its old script")

    plan.configure(start_timeout="8s", cold_copy=["web"])
    plan.attempt(*plan.take).must_be(FAILED, "start.sh was replaced", "the backup is complete, but web has not recovered")
    plan.attempt(*plan.take).must_be(FAILED, "web has not recovered")
    blog.shell("sed -i s/typo/httpd/ start.sh; docker restart blog-web-1")
    blog.wait()

    a_failing_backup_is_retried_once(plan)
    a_foreground_compose_is_refused(plan)
    an_undeclared_port_is_awaited(plan)


def a_failing_backup_is_retried_once(plan: Plan) -> None:
    """It fails at the cut, when a file is copied."""
    wrapper = plan.engine.directory / "bin/tar"
    plan.engine.run("install", "/dev/stdin", wrapper, input='#!/bin/sh\n[ "$5" = --create ] || exec /usr/bin/tar "$@"; echo the copy has failed; exit 2')
    plan.project.shell("setsid -f sh -c 'while [ -e start.sh ]; do date >>site/log; sleep 0.1; done' >/dev/null 2>&1")
    for time, stops in ("01 12:00", True), ("01 12:03", True), ("01 12:06", False), ("01 12:14", True), ("01 12:18", False):
        done = plan.engine.attempt("faketime", "--exclude-monotonic", f"2060-01-{time} UTC", "holdfast", *plan.take, "--if-due")
        text = done.stdout + done.stderr
        expect(("the copy has failed" if stops else "no backup is due") in text, f"the attempt on day {time}: {text}")
    wrapper.unlink()


def an_undeclared_port_is_awaited(plan: Plan) -> None:
    blog = plan.project
    blog.file("compose.override.yaml").write_text("""services: {once: {image: "web:1", init: true,
      command: [sh, -c, "mkdir /started && exec httpd -f -p 4096; exec sleep 1d"]}}""")
    blog.up()
    wait_for("the listener", lambda: ":1000 " in blog.inside("once", "cat /proc/net/tcp*"))
    plan.attempt(*plan.take).must_be(FAILED, "once has not recovered", "port 4096")
    blog.file("compose.override.yaml").unlink()
    blog.compose("up", "--detach", "--remove-orphans", "--force-recreate", "--wait")


def a_foreground_compose_is_refused(plan: Plan) -> None:
    blog = plan.project
    group = blog.shell("setsid docker compose up >/srv/up.log 2>&1 </dev/null & echo $!").strip()
    wait_for("Compose to attach", lambda: "Attaching" in blog.shell("cat /srv/up.log"))
    plan.attempt(*plan.take).must_be(FAILED, "runs in the foreground")
    blog.shell(f"kill -9 -{group}")
    expect(blog.read() == [1], "nothing was stopped")
