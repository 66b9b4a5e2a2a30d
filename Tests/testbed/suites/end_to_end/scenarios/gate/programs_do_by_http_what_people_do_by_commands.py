"""The API with a real controller: output identical to the CLI's, roles, keys and events across a crash, the guide's examples."""

import hashlib
import hmac
import http.client
import json
import os
import re
import ssl
import subprocess
import time
from itertools import takewhile

from testbed.clients.api import API, Caller, add_token
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import with_drill
from testbed.clusters.printshop.world import World
from testbed.hosts.regions import APPLICATION, EAST, WEST
from testbed.paths import DEPLOY
from testbed.support import programs
from testbed.support.answer import DONE, REFUSED, USAGE, expect
from testbed.support.programs import Program

SECONDS = 40
GUIDE = DEPLOY / "guide" / "reference/api.md"


def run(testbed: World) -> None:
    testbed.begin(with_drill(PLAN))
    api = API(testbed)
    viewer, actor = (Caller(api.port, add_token(testbed, name, role)) for name, role in (("reader", "look"), ("ci", "act")))
    testbed.prove(answers_are_what_the_command_line_prints, viewer, actor)
    testbed.prove(no_way_in_exceeds_its_role, viewer, actor)
    testbed.prove(the_examples_work_when_pasted, api, viewer, actor)
    testbed.prove(a_move_is_made_once_though_its_controller_dies, viewer, actor)
    testbed.prove(other_hosts_are_served_only_with_tls, viewer)
    testbed.prove(a_removed_token_gets_no_more, viewer)


def answers_are_what_the_command_line_prints(testbed: World, viewer: Caller, actor: Caller) -> None:
    begun = actor.ask(f"/applications/{APPLICATION}/drills/weekly-greeting/run", {}).must_be(202)
    execution = begun.view["view"]["id"]
    testbed.wait_for("the drill's end", lambda: viewer.ask(begun.headers["location"].removeprefix("/v1")).view.get("outcome"))
    actor.ask("/actions", {"text": "Überall \"prüfen\"", "owner": "jane", "due": "2099-01-15"}).must_be(200)
    actor.ask("/plans", {"source": testbed.cluster.plan_file(with_drill(PLAN)).read_text() + "# again\n", "reason": "again"}).must_be(200)
    plan = f"/applications/{APPLICATION}/plan"
    # The others contain timestamps; the unit tests compare all of them.
    for path, words in {plan: f"plan show {APPLICATION}", f"{plan}?version=1": f"plan history {APPLICATION} 1",
                        f"{plan}/history": f"plan history {APPLICATION}", "/actions": "actions", "/tokens": "token list",
                        f"/executions/{execution}": f"executions show {execution}"}.items():
        printed = testbed.operate(*words.split(), "--output", "json").must_be(DONE).text
        expect(viewer.ask(path).must_be(200).text == printed, f"{path} is what holdfast {words} prints")
    expect("# again" not in viewer.ask(f"{plan}?version=1").text, "the first version is as it was")
    sentence = testbed.operate("explain", "us-est-1").must_be(USAGE).error.removeprefix("error: ").strip()
    expect(viewer.ask("/regions/us-est-1").must_be(404).view["detail"] == sentence, f"the problem says: {sentence}")
    journal = viewer.ask("/journal?limit=500").text
    expect('"by" : "token/ci"' in journal and viewer.token not in journal and actor.token not in journal, "it has names, and no token")


def no_way_in_exceeds_its_role(testbed: World, viewer: Caller, actor: Caller) -> None:
    freeze = {"reason": "a try"}
    viewer.ask("/freeze", freeze).must_be(403, "the token reader may only look")
    Caller(viewer.port, "holdfast_" + "0" * 64).ask("/status").must_be(401, "not known")
    testbed.cluster.authority.issue("operator", "bob", may="look")
    # A renewal that does not name the role.
    testbed.cluster.authority.issue("operator", "bob")
    files = testbed.cluster.authority.files("bob")
    as_bob = ("--cert", files["certificate"], "--key", files["key"])
    testbed.operate("status", *as_bob).must_be(DONE)
    testbed.order("freeze", *as_bob).must_be(REFUSED, "bob may only look")
    Caller(API(testbed, *as_bob).port, actor.token).ask("/freeze", freeze).must_be(403, "bob may only look")
    expect("freeze" not in testbed.ask("status"), "nothing is frozen")


def the_examples_work_when_pasted(testbed: World, api: API, viewer: Caller, actor: Caller) -> None:
    first, command, deploy, export, chat = (code.replace("/shop", f"/{APPLICATION}")
                                   for code in re.findall(r"(?s)```(?:sh|python)\n(.*?)```", GUIDE.read_text()))
    variables = {"HOLDFAST_API": api.address, "HOLDFAST_TOKEN": viewer.token, "SLACK_SIGNING_SECRET": "signed", "no_proxy": "*"}
    folder = testbed.directory / "audit"
    folder.mkdir()

    def paste(code: str, **other: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["sh", "-c", code], env=os.environ | variables | other, cwd=folder, capture_output=True, text=True, check=False)

    expect(json.loads(paste(first).stdout)["leader"], "the first request is answered")
    Program(["python3", "-c", chat], testbed.directory / "chat.log", testbed.directory, environment=variables)
    testbed.wait_for("the pipeline to go on", lambda: paste(deploy).returncode == 0)
    testbed.wait_for("the chat to say yes", lambda: slash(APPLICATION, "signed") == f"{APPLICATION}: yes, to {WEST.name}")
    expect(json.loads(paste(command).stdout)["view"]["isDryRun"], "the first command is a dry run")
    expect(slash(APPLICATION, "forged") == "401" and "did you mean" in slash("printap", "signed"), "the chat refuses and explains")
    for wrong in {"HOLDFAST_TOKEN": "none"}, {"HOLDFAST_API": "http://127.0.0.1:1/v1"}:
        expect(paste(deploy, **wrong).returncode and paste(export, **wrong).returncode, f"no answer is no yes: {wrong}")
    expect(paste(export).returncode == 0, "the export succeeds")
    actor.ask(f"/applications/{APPLICATION}/freeze", {"reason": "upgrade"}).must_be(200)
    stopped = paste(deploy)
    expect(stopped.returncode and "frozen" in stopped.stderr, f"the pipeline stops, and says why: {stopped}")
    expect(slash("", "signed").startswith(f"{APPLICATION}: no: "), "the chat says no")
    actor.ask(f"/applications/{APPLICATION}/unfreeze", {"reason": "done"}).must_be(200)
    expect(paste(export).returncode == 0 and len(list(folder.glob("*/*.json"))) >= 8, "the next export succeeds")
    records = [json.loads(line) for line in (folder / "journal.jsonl").read_text().splitlines()]
    expect([one["position"] for one in records] == list(range(1, len(records) + 1)), "it has each record once")
    expect("freeze.unfrozen" in [one["event_kind"] for one in records], "and the new ones")


def slash(text: str, secret: str) -> str:
    """What Slack would show."""
    body, now = f"command=%2Ffailover&text={text}", str(int(time.time()))
    signature = hmac.new(secret.encode(), f"v0:{now}:{body}".encode(), hashlib.sha256).hexdigest()
    connection = http.client.HTTPConnection("127.0.0.1", 8000)
    try:
        connection.request("POST", "/", body, {"X-Slack-Request-Timestamp": now, "X-Slack-Signature": f"v0={signature}"})
    except ConnectionRefusedError:
        return ""
    answer = connection.getresponse()
    return json.load(answer)["text"] if answer.status == 200 else str(answer.status)


def a_move_is_made_once_though_its_controller_dies(testbed: World, viewer: Caller, actor: Caller) -> None:
    testbed.wait_until_movable()
    moves, move = f"/applications/{APPLICATION}/moves", {"kind": "switchover", "reason": "patching"}
    viewer.ask(moves, move | {"dryRun": True}).must_be(200)
    actor.ask(moves, move | {"dryrun": True}).must_be(400, "dryRun")
    events = viewer.events()
    start, began = int(next(events)["id"]), time.time()
    first = actor.ask(moves, move, idempotency_key="patch-1").must_be(202)
    seen = [next(one for one in events if one["event"] == "record")]
    events.close()
    testbed.expect_move(WEST, began)
    testbed.cluster.program(testbed.cluster.seats[0].id).stop()
    testbed.cluster.start_controller()
    testbed.wait_until_well(WEST)
    again = actor.ask(moves, move, idempotency_key="patch-1").must_be(202)
    expect(again.text == first.text, f"the repetition gets the first answer: {again.text}")
    actor.ask(moves, move | {"target": EAST.name}, idempotency_key="patch-1").must_be(409, "key-reused")
    end = viewer.ask("/controllers").view["position"]
    rest = takewhile(lambda one: one["event"] != "beat" or json.loads(one["data"])["position"] < end, viewer.events(last_event_id=seen[0]["id"]))
    seen += [one for one in rest if one["event"] == "record"]
    expect([int(one["id"]) for one in seen] == list(range(start + 1, start + 1 + len(seen))), "the events go on where they were")
    kinds = [json.loads(one["data"])["event_kind"] for one in seen]
    expect(kinds.count("failover.proposalOpened") == 1 and "controllers.leaderElected" in kinds, f"one move, and a new leader: {kinds}")


def other_hosts_are_served_only_with_tls(testbed: World, viewer: Caller) -> None:
    testbed.operate("api", "--listen", "0.0.0.0:7426").must_be(USAGE, "unencrypted")
    certificate, key = testbed.directory / "api.crt", testbed.directory / "api.key"
    programs.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=api",
            "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate)
    api = API(testbed, "--tls-cert", str(certificate), "--tls-key", str(key))
    connection = http.client.HTTPSConnection("127.0.0.1", api.port, context=ssl.create_default_context(cafile=certificate))
    connection.request("GET", "/v1/census", headers={"authorization": f"Bearer {viewer.token}"})
    answer = connection.getresponse()
    expect(len(json.load(answer)["regions"]) == 3 and answer.headers["strict-transport-security"], "it answers over TLS")


def a_removed_token_gets_no_more(testbed: World, viewer: Caller) -> None:
    events = viewer.events()
    next(events)
    testbed.operate("token", "remove", "reader").must_be(DONE)
    viewer.ask("/status").must_be(401)
    expect("was removed" in list(events)[-1]["data"], "its stream says so, and ends")
