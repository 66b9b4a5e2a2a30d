"""Django is backed up under write load and recovered on a blank server. Isolated copies consume only their own jobs."""

from testbed.compose.load import Load
from testbed.compose.plans import Plan
from testbed.compose.projects import Django
from testbed.compose.servers import BUCKET, Servers
from testbed.support.answer import FAILED, expect
from testbed.support.claims import wait_for

SECONDS = 300

# Production's worker waits for /tmp/go. A copy has no VIRTUAL_HOST, so it starts at once, and is healthy when all jobs are done.
WORKER = """
services:
  worker:
    environment: {VIRTUAL_HOST: notes.example.com}
    command:
      - sh
      - -c
      - |
        until [ -z "$$VIRTUAL_HOST" ] || [ -e /tmp/go ]; do sleep 1; done
        exec python3 -m django shell -c 'from notes.jobs import work; work()'
    healthcheck:
      test: test -n "$$VIRTUAL_HOST" || test "$$(wget -qO- http://web:8000/pending | grep -c '^[0-9]')" -le 1
      interval: 3s
      retries: 100
"""

# Loading a view on another view requires the account of that view's definer.
VIEWS = """
CREATE DEFINER = notes FUNCTION seven() RETURNS int DETERMINISTIC RETURN 7;
CREATE DEFINER = notes VIEW base AS SELECT seven() AS number;
CREATE DEFINER = notes VIEW nested AS SELECT number FROM base;
"""
SQL = "mariadb -uroot -pexample-root-password notes -BNe"


def expect_full_queue(notes: Django, where: str) -> None:
    queue = sorted(map(int, notes.inside("redis", "redis-cli LRANGE jobs 0 -1").split()))
    rows = sorted(notes.rows())
    # The cut may fall between the last row and its job.
    expect(queue and queue in (rows, rows[:-1]) and rows == notes.pending(), f"each record's job is still queued {where}: {queue}")


def run(servers: Servers) -> None:
    servers.start_bucket()
    notes = Django(servers.add("home"))
    notes.install()
    notes.file("compose.override.yaml").write_text(WORKER)
    load = Load(notes.up())
    notes.inside("db", f"{SQL} '{VIEWS}'")
    notes.inside("db", f"{SQL} 'SET sql_mode = ALLOW_INVALID_DATES; CREATE TABLE days (day date); INSERT days VALUES (20200231)'")
    with load.running():
        plan = Plan(notes, BUCKET).init()
    plan.expect_methods(dumps=["db"])
    notes.inside("db", f"""{SQL} 'CREATE TABLE away (id int) DATA DIRECTORY "/tmp/away"'""")
    plan.attempt(*plan.take).must_be(FAILED, "keeps database files in /tmp/away")
    notes.inside("db", f"{SQL} 'DROP TABLE away'")
    plan.run(*plan.drill)
    expect_full_queue(notes, "in production")

    notes.engine.kill()
    recovered = notes.on(servers.add("blank"))
    plan.recover(recovered.engine)
    load.expect_recovered(recovered)
    expect_full_queue(recovered, "on the new server")
    expect(recovered.inside("db", f"{SQL} 'SELECT number FROM nested'").strip() == "7", "the nested view works")
    expect(recovered.inside("db", f"{SQL} 'SELECT day FROM days'").strip() == "2020-02-31", "an invalid date is kept")
    recovered.write(0)
    recovered.inside("worker", "touch /tmp/go")
    wait_for("the recovered worker to do its jobs", lambda: len(recovered.pending()) <= 1 and 0 not in recovered.pending())
