"""deploy/confirm-aws against Tests/Support/MockAWS/Server/aws_scratch.py. Its psql gives fixed answers."""

import json
import re

from testbed.paths import DEPLOY, ROOT
from testbed.suites.standalone.laptop import Terminal
from testbed.support.answer import DONE, FAILED, REFUSED, USAGE, expect
from testbed.support.claims import prove, wait_for
from testbed.support.programs import Program

SECONDS = 90
LEFT = 4
ENDPOINT, ACCOUNT = "http://127.0.0.1:5001", "123456789012"
SCRIPT = f"{DEPLOY}/confirm-aws"
AGREED = f"{SCRIPT} --account {ACCOUNT}"
PSQL = r"""#!/bin/sh
query=$(cat)
echo "$query" >>queries
row() { echo "\"$1\": {\"position\": $(grep -c COMMIT queries), \"is_primary\": $2, \"is_fresh\": true}"; }
case $query in
    *aurora_global_db_status*) echo "{$(row us-east-1 true), $(row us-west-2 false)}" ;;
    *MASTER_SESSION_ID*) case $PGHOST in *us-east-1*) echo true ;; *) echo false ;; esac ;;
    *pg_is_in_recovery*) [ "$(grep -c pg_is_in_recovery queries)" = 1 ] && echo true || echo false ;;
    *pg_postmaster_start_time*) echo "[7, \"$PGHOST\"]" ;;
esac
"""


def control(station, path):
    return json.loads(station.do(f"curl --fail --silent {ENDPOINT}/test/{path}"))


def nothing_happens_without_consent(station):
    cleaning = "--regions us-east-1 us-west-2 --clean-up"
    for words in ("dsn", "--regions us-east-1 us-east-1", f"{cleaning} holdfast-confirm-", f"{cleaning} ''",
                  "--clean-up holdfast-confirm-00000000", "--sql-from 0.0.0.0/0"):
        station.type(f"{AGREED} {words}").must_be(USAGE, "error:")
    station.type(SCRIPT, ACCOUNT).must_be(REFUSED, "In total", "nothing was changed")
    station.type(f"{SCRIPT} --account 111111111111").must_be(REFUSED)
    terminal = Terminal(station, SCRIPT)
    terminal.answer("type its id", "yes\n")
    terminal.end().must_be(REFUSED)


def every_listed_assumption_is_tested(station):
    count = station.do(f"{SCRIPT} --list").count("\n  - ")
    station.type(f"{AGREED} --sql-from 192.0.2.1").must_be(DONE, f"\n{count} confirmed\n", "Nothing is left")
    station.type(f"{AGREED} aurora").must_be(DONE, "needs --sql-from", "5 skipped")


def differences_and_errors_are_reported(station):
    for fault, operation, group, words in [
        ("ignored", "PutMetricData", "dns", "DIFFERS   Within 3 minutes of a region's first 1"),
        ("ignored", "UpdateStack", "stacks", "2 DIFFERS"),
        ("lost", "CreateDBInstanceReadReplica", "rds", "after the error above"),
        ("lost", "CreateDBCluster", "aurora", "could not be created"),
    ]:
        control(station, f"{fault}/{operation}")
        station.type(f"{AGREED} {group}").must_be(FAILED, words, "Nothing is left")
        control(station, f"normal/{operation}")


def an_interrupted_run_cleans_up(station):
    terminal = Terminal(station, f"env HOLDFAST_CONFIRM_PAUSE=3 {SCRIPT} dns rds")
    terminal.answer("type its id", f"{ACCOUNT}\n")
    terminal.answer("primary record", "\x03")
    expect("-rds" not in terminal.end().must_be(FAILED, "interrupted", "Nothing is left").text, "no further group starts")


def a_failed_clean_up_can_be_repeated(station):
    control(station, "denied/DeleteHealthCheck")
    answer = station.type(f"{AGREED} dns").must_be(LEFT, "LEFT      health check")
    control(station, "normal/DeleteHealthCheck")
    station.do(AGREED + re.search("until you run: deploy/confirm-aws(.*)", answer.text)[1])


def run(station):
    Program([ROOT / ".build/python/bin/python3", ROOT / "Tests/Support/MockAWS/Server/aws_scratch.py", 5001], station.directory / "scratch.log", station.directory)
    station.variables |= {"AWS_ENDPOINT_URL": ENDPOINT, "HOLDFAST_CONFIRM_PAUSE": "0"}
    station.write("../bin/psql", PSQL, 0o755)
    wait_for("the stand-in", lambda: station.type(f"curl {ENDPOINT}/test/resources").code == DONE, 600)
    other = "holdfast-confirm-00000000"
    station.do(f"aws s3 mb s3://{other}-s3 && aws route53 create-hosted-zone --name {other}-dns.test --caller-reference other")
    station.do("aws rds create-db-instance --db-instance-identifier shop --db-instance-class db.t4g.micro --engine postgres")
    before = control(station, "resources")
    prove(station, [nothing_happens_without_consent, every_listed_assumption_is_tested, differences_and_errors_are_reported,
                    an_interrupted_run_cleans_up, a_failed_clean_up_can_be_repeated],
          lambda: expect((now := control(station, "resources")) == before, f"the account has {before} again, not {now}"))
