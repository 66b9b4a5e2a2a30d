"""deploy/examples/github-actions, set up by the commands of plans/standalone.md. Jobs have only the role's permissions."""

import ast
import json
import re

from testbed.paths import DEPLOY
from testbed.suites.aws_tools.github import Repository
from testbed.support.answer import DONE, FAILED, REFUSED, USAGE, expect
from testbed.support.claims import prove, wait_for

SECONDS = 120
PLAN = """
version: 1
application: shop
objectives: {rto: 30m}
regions:
  us-east-1: {role: active}
  us-west-2: {role: standby}
scenarios:
  smoke:
    runbook:
      - {id: note, uses: hook, with: {hook: note}, verifies: true}
  slow:
    runbook:
      - {id: hang, uses: hook, with: {hook: hang}, timeout: 15m}
  region-lost:
    failover: true
    runbook:
      - {id: note, uses: hook, with: {region: "{{target}}", hook: note}}
      - {id: verify, uses: approval, with: {question: "Is it up?"}, needs: note}
      - {id: point, uses: parameter.set, with: {region: "{{target}}", parameter: host, value: db.west}, needs: verify}
drills:
  weekly: {scenario: smoke, every: 7d}
"""
COMMANDS = """
hooks:
  note: {run: 'echo "$HOLDFAST_TARGET" >>HOME/notes'}
  hang: {run: 'echo "$GITHUB_RUN_ID" >>HOME/hanging; sleep 900'}
regions:
  us-east-1: {parameters: {host: {parameter_store: {name: /shop/host, region: us-east-1, endpoint: "ENDPOINT"}}}}
  us-west-2: {parameters: {host: {parameter_store: {name: /shop/host, region: us-west-2, endpoint: "ENDPOINT"}}}}
"""


def enforce_policies(aws, role):
    """moto checks the actions, and aws_rights.py the resources."""
    statements = []
    for name in "journal", "plan":
        # moto stores a template's inline policy in Python's notation.
        policy = ast.literal_eval(str(aws.call("iam", "get_role_policy", RoleName=role, PolicyName=name)["PolicyDocument"]))
        statements += policy["Statement"]
        actions = policy | {"Statement": [each | {"Resource": "*"} for each in policy["Statement"]]}
        aws.call("iam", "put_role_policy", RoleName=role, PolicyName=name, PolicyDocument=json.dumps(actions))
    aws.request("POLICY", "127.0.0.1", json.dumps({"Statement": statements}))


def set_up(station):
    aws = station.aws
    station.do(f"cp {DEPLOY}/examples/github-actions/* . && cfn-lint role.yaml")
    station.write("shop.yaml", PLAN)
    station.write("shop.commands.yaml", COMMANDS.replace("HOME", str(station.home)).replace("ENDPOINT", aws.endpoint))
    for region in "us-east-1", "us-west-2":
        aws.call(f"ssm@{region}", "put_parameter", Name="/shop/host", Value="db.east", Type="String")
    # moto has no OIDC provider in CloudFormation.
    given = {"Subject": "repo:acme/recovery:ref:refs/heads/main", "CreateProvider": "false"}
    aws.call("cloudformation@eu-west-1", "create_stack", StackName="holdfast-ci", TemplateBody=station.read("role.yaml"),
             Capabilities=["CAPABILITY_IAM"], Parameters=[{"ParameterKey": key, "ParameterValue": value} for key, value in given.items()])
    stack = aws.call("cloudformation@eu-west-1", "describe_stacks", StackName="holdfast-ci")["Stacks"][0]
    outputs = {each["OutputKey"]: each["OutputValue"] for each in stack["Outputs"]}

    station.write(".package/DEBIAN/control", "Package: holdfast\nVersion: 1\nArchitecture: amd64\n")
    station.do(f"mkdir -p .package/usr/bin && ln -s {station.binaries}/holdfast .package/usr/bin && dpkg-deb --build .package .")
    guide = (DEPLOY / "guide/plans/standalone.md").read_text().replace("ROLE_NAME", outputs["RoleName"]).replace("BUCKET", outputs["Bucket"])
    for beginning in "holdfast ready", "aws s3 cp holdfast_":
        station.do(re.search(f"{beginning}[^`]*", guide.split("### Set up")[1])[0])
    enforce_policies(aws, outputs["RoleName"])

    workflow = json.loads(station.do("python3 -c 'import json, sys, yaml; print(json.dumps(yaml.safe_load(sys.stdin)))' <holdfast.yml"))
    workflow["env"] |= {"ROLE": outputs["Role"], "BUCKET": outputs["Bucket"], "BUCKET_REGION": outputs["BucketRegion"]}
    return Repository(station, workflow)


def bad_inputs_and_other_branches_are_refused(repository):
    for inputs, words in [
        ({"name": ""}, "name:"), ({"name": "--help"}, "name:"), ({"name": "smoke; true"}, "name:"), ({"command": "init"}, "command:"),
        ({"options": "--state-dir elsewhere"}, "remove --state-dir"), ({"options": "--report=shop.yaml"}, "remove --report"),
        ({"options": "--approve"}, "needs a value"), ({"options": "--approve --dry-run"}, "needs a value"),
        ({"options": "--input 'a=b"}, "close the quote"), ({"reason": "one\ntwo"}, "one line"),
    ]:
        repository.run(**{"command": "run", "name": "smoke"} | inputs).must_be(USAGE, words)
    repository.run({"GITHUB_RUN_ATTEMPT": "2"}).must_be(USAGE, "start a new run")
    repository.run({"ACTIONS_ID_TOKEN_REQUEST_TOKEN": "topic"}).must_be(FAILED, "as repo:acme/recovery:ref:refs/heads/topic")
    expect(not repository.station.lines("notes"), "nothing has run")


def the_schedule_runs_a_drill_with_reports(repository):
    job = repository.start()
    job.ending.result().must_be(DONE, "new journal", f"::add-mask::{job.variables['AWS_SECRET_ACCESS_KEY']}")
    expect({file.name for file in (job.temporary / "results").iterdir()} == {"junit.xml", "report.html"}, "there are reports")
    repository.run(command="ready").must_be(DONE, "ready")


def a_move_resumes_on_another_runner_while_its_source_is_down(repository):
    station, reason = repository.station, "it's \"down\" $(echo now)"
    station.aws.request("FAULT", "region us-east-1", "100000")
    move = {"name": "region-lost", "options": "--source-stopped us-east-1", "reason": reason}
    repository.run(command="dry-run", **move).must_be(DONE)
    repository.run(command="run", **move).must_be(REFUSED, "--approve verify")
    repository.run().must_be(REFUSED, "shop-2 is not finished")
    repository.run(command="run", **move | {"options": "--source-stopped=us-east-1 --approve 'verify'"}).must_be(DONE, "resuming shop-2")
    expect(station.aws.call("ssm@us-west-2", "get_parameter", Name="/shop/host")["Parameter"]["Value"] == "db.west", "it is set")
    expect(station.lines("notes") == ["us-east-1", "us-west-2"], f"no step ran twice: {station.lines('notes')}")
    job = repository.start(command="show", name="shop-2")
    job.ending.result().must_be(DONE, "approved by ada")
    journal = b"".join(file.read_bytes() for file in job.temporary.glob("state/shop/journal/*.sqlite*"))
    expect(json.dumps(reason)[1:].encode() in journal, "the journal has the reason as it was typed")
    station.aws.request("FAULT", "region us-east-1", "0")


def wait_until_hanging(repository, job):
    wait_for("the hook", lambda: job.id in repository.station.lines("hanging") or job.ending.done(), 300)
    expect(not job.ending.done(), job.ending.done() and job.ending.result())


def one_of_two_jobs_runs_and_saves_when_cancelled(repository):
    jobs = [repository.start(command="run", name="slow") for _ in range(2)]
    wait_for("a refusal", lambda: any(job.ending.done() for job in jobs), 300)
    winner, loser = sorted(jobs, key=lambda job: job.ending.done())
    loser.ending.result().must_be(REFUSED, "the journal")
    wait_until_hanging(repository, winner)
    winner.cancel().must_be(FAILED, "to resume shop-3")
    repository.run(command="run", name="slow").must_be(FAILED, "hang is in doubt")
    repository.run(command="abort", name="shop-3").must_be(DONE)


def a_lost_runner_blocks_jobs_and_cannot_save_later(repository):
    lost = repository.start(command="run", name="slow")
    wait_until_hanging(repository, lost)
    repository.run(command="list", take_over=lost.id).must_be(DONE, "shop-3", "which holds it")
    repository.run(command="run", name="smoke", take_over="1").must_be(REFUSED, f"set take_over to {lost.id}")
    repository.run(command="run", name="smoke", take_over=lost.id).must_be(DONE, "no record of run")
    lost.cancel().must_be(FAILED, "cannot save the journal")
    expect((lost.temporary / "results/journal.tar.gz").exists(), "its journal is in the artifact")
    repository.run().must_be(REFUSED, "allow-drills")
    repository.run(command="allow-drills").must_be(DONE)


def the_journal_survives_manual_use_and_lost_responses(repository):
    station = repository.station
    guide = (DEPLOY / "guide/plans/standalone.md").read_text().replace("BUCKET", repository.workflow["env"]["BUCKET"])
    download, upload = re.search("(aws s3api get-object.*)\n(.*)", guide).groups()
    etag = json.loads(station.do(download))["ETag"]
    station.do(f"holdfast run shop.yaml smoke --state-dir ci-state && {upload.replace('ETAG', etag)}")
    station.aws.request("FAULT", "lost PutObject", "1")
    repository.run().must_be(DONE, "shop-6", "PreconditionFailed")
    expect(station.lines("notes")[2:] == ["us-west-2"] * 3, "all ran in the region that is active now")


def run(station):
    prove(set_up(station), [
        bad_inputs_and_other_branches_are_refused, the_schedule_runs_a_drill_with_reports,
        a_move_resumes_on_another_runner_while_its_source_is_down, one_of_two_jobs_runs_and_saves_when_cancelled,
        a_lost_runner_blocks_jobs_and_cannot_save_later, the_journal_survives_manual_use_and_lost_responses])
    expect(station.aws.request("REFUSALS") == "[]", f"the role's permissions suffice: {station.aws.request('REFUSALS')}")
