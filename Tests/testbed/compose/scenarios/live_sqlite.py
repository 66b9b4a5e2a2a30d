"""With `stop: false`, a SQLite database that a service keeps writing to is restored with whole transactions."""

from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers
from testbed.support.answer import expect

SECONDS = 90

OVERRIDE = """
services:
  web:
    volumes: [./state:/state]
"""

#: Each transaction changes the first and the last row.
WRITER = """
import os, sqlite3
db = sqlite3.connect("state/a/b/c/jobs", isolation_level=None, timeout=60)
db.execute("PRAGMA synchronous = off")
db.execute('''CREATE TABLE jobs AS WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 20000)
              SELECT 0 AS day, randomblob(1000) AS history FROM n''')
open("/srv/writing", "w").close()
while os.path.exists("/srv/writing"):
    db.execute("UPDATE jobs SET day = day + 1 WHERE rowid IN (1, 20000)")
"""

READER = """
import sqlite3
print(*sqlite3.connect("state/a/b/c/jobs").execute("SELECT count(DISTINCT day) FROM jobs WHERE rowid IN (1, 20000)").fetchone())
"""


def run(servers: Servers) -> None:
    blog = Blog(servers.add("home"))
    blog.install()
    blog.file("compose.override.yaml").write_text(OVERRIDE)
    blog.file("writer.py").write_text(WRITER)
    blog.file("reader.py").write_text(READER)
    blog.shell("mkdir -p state/a/b/c")
    blog.up().write(1)
    plan = Plan(blog).init()
    plan.configure(stop=False)

    blog.shell("setsid -f flock /srv/writer python3 writer.py >/dev/null 2>&1; until [ -e /srv/writing ]; do sleep 0.1; done")
    plan.run(*plan.take)
    blog.shell("rm /srv/writing; flock /srv/writer true")
    plan.run(*plan.restore)
    expect(blog.shell("ls state/a/b/c") == "jobs\n", "the database has no journal")
    expect(blog.shell("python3 reader.py") == "1\n", "the database has no half transaction")
