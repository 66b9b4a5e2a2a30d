"""A backup that would lack a SQLite WAL is refused, and one without a lost share is not restored by default."""

import sqlite3
from contextlib import closing

from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers
from testbed.support.answer import DONE, FAILED, expect
from testbed.support.claims import wait_for

SECONDS = 110


def run(servers: Servers) -> None:
    blog = Blog(servers.add("home"))
    blog.install()
    blog.shell("mkdir /srv/disk /srv/share; echo photo >/srv/disk/1; mount --bind /srv/disk /srv/share; touch app.db")
    blog.file("compose.override.yaml").write_text('services: {web: {volumes: ["/srv/share:/media", "./app.db:/app.db"]}}')
    blog.up().write(1)
    plan = Plan(blog).init()

    with closing(sqlite3.connect(servers.directory / "app.db")) as database:
        database.execute("PRAGMA journal_mode = WAL")
    blog.file("app.db").write_bytes((servers.directory / "app.db").read_bytes())
    plan.attempt(*plan.take).must_be(FAILED, "the WAL of the SQLite database /app.db")
    blog.file("app.db").write_bytes(b"")

    blog.inside("db", "mkdir /space; chown postgres /space; psql -U blog -c \"CREATE TABLESPACE space LOCATION '/space'\"")
    plan.attempt(*plan.take).must_be(FAILED, "keeps database files in /space")
    blog.inside("db", "psql -U blog -c 'DROP TABLESPACE space'")

    blog.shell("umount /srv/share; mkdir /srv/share/thumbnails")
    plan.attempt(*plan.take).must_be(FAILED, "/srv/share was replaced or remounted after web had started")
    expect(blog.inside("web", "cat /media/1") == "photo\n", "the service keeps the share")
    blog.compose("restart", "web")
    plan.attempt(*plan.take)
    plan.attempt(*plan.drill).must_be(FAILED, "the mount point /srv/share was empty")
    blog.shell("mount --bind /srv/disk /srv/share; echo damaged >/srv/share/1")
    plan.run(*plan.restore)
    expect(blog.inside("web", "cat /media/1") == "photo\n", "the last complete backup is restored")

    blog.file("compose.override.yaml").write_text('services: {db: {healthcheck: {test: "false", retries: 1}}}')
    blog.shell("docker compose up --detach db")
    wait_for("a failed health check", lambda: blog.shell("docker ps --quiet --filter health=unhealthy"))
    blog.inside("db", "psql -U blog -c 'CREATE UNLOGGED TABLE sessions (id int)'")
    plan.attempt(*plan.take).must_be(DONE, "db is restarting or unhealthy", "the unlogged table blog.public.sessions")

    blog.compose("down", "--volumes")
    plan.attempt(*plan.take).must_be(FAILED, "is gone", "restore a backup")
