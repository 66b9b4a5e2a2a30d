"""Operators control failovers: a freeze holds one, a second one soon after needs approval, and a plan may always require it."""

import time

from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.pages import make_pager, with_webhook
from testbed.clusters.printshop.plans import changed
from testbed.clusters.printshop.world import World
from testbed.hosts.regions import APPLICATION, EAST, OPERATOR, WEST, Region
from testbed.services.pager import Pager
from testbed.support.answer import DONE, REFUSED, USAGE, expect

SECONDS = 75


def run(testbed: World) -> None:
    testbed.build()
    pager = make_pager(testbed.directory)
    testbed.start_cluster()
    testbed.apply_plan(with_webhook(PLAN))
    testbed.watch_until_ready()
    killed = testbed.prove(a_freeze_holds_a_failover, pager)
    testbed.prove(what_a_pager_refuses_stands_in_the_journal, pager, killed)
    incident = testbed.prove(operators_are_remembered_in_the_incident, killed)
    testbed.prove(the_end_of_the_freeze_lets_it_go, killed, incident)
    testbed.prove(a_second_failover_waits_for_an_operator)

    # From now on every failover needs approval, regardless of the time since the last.
    asking = changed(PLAN, "mode: automatic", "mode: approval")
    asking = changed(asking, "  recover: 4s\n", "  recover: 4s\n  cool_down: 1s\n")
    testbed.order("plan", "apply", testbed.cluster.plan_file(with_webhook(asking))).must_be(DONE)
    testbed.wait_until_well(EAST)
    testbed.prove(a_rejected_question_moves_nothing)
    testbed.prove(an_approved_question_moves_the_application, pager)
    testbed.prove(a_failback_is_refused_until_home_is_healthy)


def a_freeze_holds_a_failover(testbed: World, pager: Pager) -> float:
    testbed.order("freeze", APPLICATION, reason="migration").must_be(DONE)
    testbed.order("switchover", APPLICATION).must_be(REFUSED, f"frozen by {OPERATOR}: migration")
    testbed.dry_run("failover").must_be(REFUSED, f"frozen by {OPERATOR}: migration")
    testbed.order("unfreeze", "bookshop").must_be(USAGE)
    pager.refusal = "no such team"
    killed = time.time()
    testbed.cluster.kill_region(EAST)
    held = testbed.record("failover.held", since=killed)
    expect([one["gate"] for one in held["denials"]] == ["freeze"], f"the freeze holds it: {held}")
    return killed


def what_a_pager_refuses_stands_in_the_journal(testbed: World, pager: Pager, killed: float) -> None:
    failed = testbed.record("notification.failed", since=killed, matches=lambda one: one["channel"] == "pager")
    expect("403" in failed["reason"] and "no such team" in failed["reason"], f"it says what the pager said: {failed}")
    shown = testbed.operate("journal", "tail", "-n", "200").must_be(DONE, "could not notify pager")
    expect("no such team" in shown.text, "and operators can read it")
    testbed.record("notification.delivered", since=killed, matches=lambda one: one["channel"] == "log")
    pager.refusal = None


def operators_are_remembered_in_the_incident(testbed: World, killed: float) -> str:
    incident = testbed.record("incident.opened", since=killed)["id"]
    testbed.operate("incidents", "ack", incident).must_be(DONE)
    testbed.operate("incidents", "note", incident, "the electricians are there").must_be(DONE)
    shown = testbed.ask("incidents", "show", incident)
    expect(shown["acknowledgedBy"] == OPERATOR, f"who is on it: {shown}")
    said = [entry["text"] for entry in shown["timeline"] if entry.get("by") == OPERATOR]
    expect(any("the electricians are there" in text for text in said), f"who said what: {said}")
    testbed.operate("incidents", "ack", "INC-99").must_be(USAGE, "there is no incident")
    return incident


def the_end_of_the_freeze_lets_it_go(testbed: World, killed: float, incident: str) -> None:
    testbed.expect_unmoved(EAST, killed)
    testbed.order("unfreeze", APPLICATION, reason="done").must_be(DONE)
    testbed.expect_move(WEST, killed)
    testbed.order("incidents", "resolve", incident, reason="rewired").must_be(DONE)
    testbed.order("incidents", "resolve", incident).must_be(REFUSED, "is resolved")
    resolved = testbed.record("incident.resolved", since=killed, matches=lambda one: one["id"] == incident)
    expect((resolved["by"], resolved["reason"]) == (OPERATOR, "rewired"), f"who resolved it, and why: {resolved}")
    frozen, unfrozen = testbed.record("freeze.frozen"), testbed.record("freeze.unfrozen")
    said = (frozen["by"], frozen["reason"], unfrozen["reason"])
    expect(said == (OPERATOR, "migration", "done"), f"who froze, and why: {said}")


def a_second_failover_waits_for_an_operator(testbed: World) -> None:
    revive(testbed, EAST, active=WEST)
    killed = time.time()
    testbed.cluster.kill_region(WEST)
    held = testbed.record("failover.held", since=killed)
    expect([one["gate"] for one in held["denials"]] == ["coolDown"], f"the cool-down holds it: {held}")
    testbed.record("notification.delivered", since=killed, matches=lambda one: "held" in one["title"])
    testbed.expect_unmoved(WEST, killed)
    testbed.order("failover", APPLICATION, reason="we know").must_be(DONE, "succeeded")
    testbed.expect_move(EAST, killed)
    revive(testbed, WEST, active=EAST)


def a_rejected_question_moves_nothing(testbed: World) -> None:
    killed = time.time()
    testbed.cluster.kill_region(EAST)
    question = testbed.wait_for("a question", lambda: asked(testbed))
    testbed.order("reject", question["id"], reason="the power comes back").must_be(DONE)
    answer = testbed.record("question.answered", since=killed)
    expect((answer["isApproved"], answer["by"], answer["reason"]) == (False, OPERATOR, "the power comes back"),
           f"who said no, and why: {answer}")
    testbed.order("approve", question["id"]).must_be(USAGE, "no open question")
    revive(testbed, EAST, active=EAST)
    testbed.expect_unmoved(EAST, killed)


def an_approved_question_moves_the_application(testbed: World, pager: Pager) -> None:
    killed = time.time()
    testbed.cluster.kill_region(EAST)
    question = testbed.wait_for("another question", lambda: asked(testbed))
    expect(EAST.name in question["text"] and WEST.name in question["text"], f"it says what it would do: {question}")
    page = testbed.wait_for("its page", lambda: pager.find(f"holdfast approve {question['id']}"))
    expect(page.severity == "page" and page.application == APPLICATION, f"it is a page: {page}")
    testbed.order("approve", question["id"], reason="it burns").must_be(DONE)
    answer = testbed.record("question.answered", since=killed)
    expect((answer["isApproved"], answer["by"], answer["reason"]) == (True, OPERATOR, "it burns"),
           f"who said yes, and why: {answer}")
    testbed.expect_move(WEST, killed)
    expect(not pager.forged, "everything that came was signed")


def a_failback_is_refused_until_home_is_healthy(testbed: World) -> None:
    denied = testbed.order("failback", APPLICATION, reason="back home").must_be(REFUSED, EAST.name)
    expect(denied.view["view"]["denials"], f"the gates that deny are listed: {denied.text}")
    back = time.time()
    revive(testbed, EAST, active=WEST)
    testbed.expect_unmoved(WEST, back)
    testbed.expect_fenced(EAST, back)
    dry = testbed.dry_run("failback").must_be(DONE).view["view"]
    expect(dry["target"] == EAST.name and "dns" in dry["steps"], f"it says where to, and by which steps: {dry}")
    began = time.time()
    testbed.order("failback", APPLICATION, reason="back home").must_be(DONE, f"moving {APPLICATION} to {EAST.name}")
    testbed.expect_move(EAST, began)
    cause = testbed.record("failover.proposalOpened", since=began)["cause"]["failback"]
    expect((cause["by"], cause["reason"]) == (OPERATOR, "back home"), f"who went home, and why: {cause}")
    expect(not testbed.fence_is_open(WEST), "the region that was left is fenced")
    testbed.order("failback", APPLICATION).must_be(REFUSED, f"{APPLICATION} is active in {EAST.name} already")


def revive(testbed: World, region: Region, active: Region) -> None:
    testbed.cluster.start_region(region)
    testbed.wait_until_well(active)
    testbed.wait_until_movable()


def asked(testbed: World) -> dict | None:
    return next(iter(testbed.ask("status")["questions"]), None)
