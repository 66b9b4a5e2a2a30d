"""Changes at runtime: new plans and certificates take effect, and third-party DNS edits are repaired or left alone."""

import re
import signal
import time

from testbed.clusters.printshop import hooks
from testbed.clusters.printshop.authority import Authority
from testbed.clusters.printshop.cluster import CONTROLLER, PLAN
from testbed.clusters.printshop.plans import changed, with_hooks_before_dns
from testbed.clusters.printshop.world import World
from testbed.hosts import network
from testbed.hosts.regions import (
    APPLICATION,
    CONTROLLER_PORT,
    EAST,
    GROUP,
    OPERATOR,
    REGIONS,
    WEST,
    WITNESS,
)
from testbed.services import updates
from testbed.support.answer import DONE, FAILED, REFUSED, Answer, expect
from testbed.support.programs import run as run_command

SECONDS = 70
HOOK_TIMEOUT = "        timeout: 1m\n"
DNS = "\ndns:\n"
PAGES = """  pages:
    uses: http
    with: {url: "{{region.endpoints.web}}/"}
    every: 500ms
    timeout: 2s
    from: [local, vantage]
"""


def run(testbed: World) -> None:
    plan = with_hooks_before_dns(testbed.with_long_leases(PLAN), "copy")
    copy = hooks.Hook(testbed.directory, "copy", f"until test -e {testbed.directory}/copied; do sleep 0.1; done")
    testbed.build()
    testbed.start_cluster(hooks.of_serving_regions(copy=copy))
    testbed.apply_plan(plan, adopts=False)
    testbed.watch(EAST)
    testbed.dry_run().must_be(REFUSED, f"holdfast dns adopt {APPLICATION} {GROUP}")
    testbed.prove(records_under_a_foreign_token_are_adopted_by_name_only)
    testbed.prove(a_strangers_dns_change_is_repaired)
    testbed.prove(a_higher_epoch_in_dns_is_left_alone)
    better = changed(plan, DNS, PAGES + DNS)
    testbed.prove(a_changed_plan_reaches_the_agents, better)
    testbed.prove(a_bad_plan_is_refused_with_its_place, better)
    testbed.prove(a_hook_that_cannot_start_is_reported_before_a_move)
    testbed.prove(no_plan_is_applied_under_a_move, plan, copy)
    testbed.prove(a_record_without_its_token_stops_a_move)
    testbed.prove(a_revoked_agent_is_shut_out_and_a_renewed_one_is_not)


def records_under_a_foreign_token_are_adopted_by_name_only(testbed: World) -> None:
    updates.set_token(testbed.directory, "v=1;app=bookshop;epoch=4;region=us-east-1")
    refused = adopt(testbed).must_be(REFUSED, "already carries a token: v=1;app=bookshop")
    adopt(testbed, "0123456789abcdef").must_be(REFUSED, "check them again")
    adopt(testbed, fingerprint(refused)).must_be(DONE)
    adoption = testbed.record("dns.adopted")
    taken_over = (adoption["by"], adoption["override"])
    expect(taken_over == (OPERATOR, fingerprint(refused)), f"who took over what: {adoption}")
    expect(testbed.token() == ours(), f"our token stands: {testbed.token()}")
    adopt(testbed).must_be(DONE)


def a_strangers_dns_change_is_repaired(testbed: World) -> None:
    spoilt = time.time()
    updates.set_address(testbed.directory, WEST.address)
    testbed.wait_for("the stranger's answer", lambda: testbed.names.changed_to(WEST, spoilt))
    testbed.wait_for("the right answer again", lambda: testbed.names.changed_to(EAST, spoilt))
    drift = testbed.record("dns.drifted", since=spoilt)
    expect(WEST.address in " ".join(drift["details"]), f"the drift says what stood: {drift}")
    repair = testbed.record("dns.repaired", since=spoilt)
    expect(repair["epoch"] == 1, f"the repair is done under the committed epoch: {repair}")
    incident = testbed.record("incident.opened", since=spoilt)
    expect("drifted" in incident["title"], f"the incident says so: {incident}")
    testbed.record("incident.resolved", since=spoilt, matches=lambda one: one["id"] == incident["id"])
    expect(testbed.token() == ours(), f"the token is what it was: {testbed.token()}")


def a_higher_epoch_in_dns_is_left_alone(testbed: World) -> None:
    """It says that we are the stale side."""
    higher = f"v=1;app={APPLICATION};epoch=7;region={WEST.name}"
    spoilt = time.time()
    updates.set_token(testbed.directory, higher)
    updates.set_address(testbed.directory, WEST.address)
    drift = testbed.record("dns.drifted", since=spoilt, matches=lambda one: "epoch=7" in " ".join(one["details"]))
    incident = testbed.record("incident.opened", since=spoilt, matches=lambda one: "may not change it" in one["title"])
    testbed.record("notification.delivered", since=spoilt, matches=lambda one: "may not change it" in one["title"])
    expect(testbed.token() == higher and not testbed.journal.first("dns.repaired", spoilt), f"nothing is repaired: {drift}")
    refused = adopt(testbed).must_be(REFUSED, "epoch=7")
    adopt(testbed, fingerprint(refused)).must_be(DONE)
    testbed.wait_for("the right answer", lambda: testbed.names.changed_to(EAST, spoilt))
    testbed.record("incident.resolved", since=spoilt, matches=lambda one: one["id"] == incident["id"])


def a_changed_plan_reaches_the_agents(testbed: World, better: str) -> None:
    expect(checks(testbed) == {"api"}, f"the agents run what the plan says: {checks(testbed)}")
    began = time.time()
    file = testbed.cluster.plan_file(better)
    testbed.operate("plan", "diff", file).must_be(DONE, "pages")
    testbed.order("plan", "apply", file, reason="check pages too").must_be(DONE, "version 2")
    testbed.wait_for("every agent to run the new check", lambda: everybody_sees(testbed, "pages"))
    applied = testbed.record("plan.applied", since=began)
    expect((applied["by"], applied["reason"]) == (OPERATOR, "check pages too"), f"who applied it, and why: {applied}")
    testbed.expect_calm(EAST, began)


def a_bad_plan_is_refused_with_its_place(testbed: World, better: str) -> None:
    """By the linter and by the controller."""
    file = testbed.cluster.plan_file
    bad = changed(better, HOOK_TIMEOUT, f"{HOOK_TIMEOUT}        needs: nobody\n")
    place = f"plan.yaml:{bad.splitlines().index('        needs: nobody') + 1}:"
    testbed.cluster.tool.try_offline("plan", "lint", file(bad)).must_be(FAILED, place, "nobody")
    testbed.order("plan", "apply", file(bad)).must_be(FAILED, place, "nobody")
    testbed.order("plan", "apply", file("regions: [\n")).must_be(FAILED, "plan.yaml:")
    testbed.order("plan", "apply", file(changed(better, "role: active", "role: witness"))).must_be(FAILED, "plan.yaml:")
    shown = testbed.ask("plan", "show", APPLICATION)
    expect(shown["version"] == 2 and shown["source"] == file(better).read_text(), "the applied plan is what it was")
    expect(checks(testbed) == {"api", "pages"}, "and so are the checks")


def a_hook_that_cannot_start_is_reported_before_a_move(testbed: World) -> None:
    texts = {file: file.read_text() for file in (testbed.directory / f"{agent}.yaml" for agent in WEST.agents)}
    for file, text in texts.items():
        file.write_text(changed(text, '"/bin/sh"', '"/bin/no-such-sh"'))
    reload(testbed, *WEST.agents)
    testbed.wait_for("the missing program to be reported", lambda: "there is no program /bin/no-such-sh" in testbed.operate("ready").text)
    for file, text in texts.items():
        file.write_text(text)
    reload(testbed, *WEST.agents)
    testbed.wait_for("a failover to be possible again", lambda: testbed.operate("ready").code == DONE)


def no_plan_is_applied_under_a_move(testbed: World, plan: str, copy: hooks.Hook) -> None:
    began = time.time()
    testbed.order("switchover", APPLICATION, "--to", WEST.name, "--no-follow").must_be(DONE)
    testbed.wait_for("the hook to run", lambda: copy.runs)
    testbed.order("plan", "apply", testbed.cluster.plan_file(plan)).must_be(REFUSED, "is being moved")
    (testbed.directory / "copied").touch()
    testbed.expect_move(WEST, began)
    testbed.order("plan", "apply", testbed.cluster.plan_file(plan)).must_be(DONE, "version 3")
    testbed.wait_for("every agent to drop the check", lambda: checks(testbed) == {"api"})
    expect(testbed.application()["activeRegion"] == WEST.name, "applying never moves the application")


def a_record_without_its_token_stops_a_move(testbed: World) -> None:
    testbed.wait_until_movable()
    updates.remove_token(testbed.directory)
    began = time.time()
    testbed.order("switchover", APPLICATION, "--to", EAST.name, "--no-follow").must_be(DONE)
    execution = testbed.record("execution.started", since=began)["id"]
    testbed.wait_for("an operator to be waited for", lambda: testbed.execution(execution)["state"] == "waitingForPerson")
    dns = testbed.step(execution, "dns")
    expect(dns["state"] == "failed" and "has no token" in dns["reason"], f"the step says what is missing: {dns}")
    expect(testbed.names.answer.addresses == [WEST.address], "the record leads where it led")
    testbed.order("executions", "abort", execution).must_be(DONE)
    testbed.operate("executions", "follow", execution).must_be(FAILED, "aborted")
    adopt(testbed).must_be(DONE)
    testbed.wait_for("the answer of the committed epoch", lambda: testbed.names.changed_to(EAST, began))


def a_revoked_agent_is_shut_out_and_a_renewed_one_is_not(testbed: World) -> None:
    testbed.wait_until_well(EAST)
    authority = testbed.cluster.authority
    before, began = connections(), time.time()
    # Both sides read their new certificates. Only the agent with a new one reconnects.
    old = authority.serial("west-1")
    authority.issue("controller", CONTROLLER, ip=WITNESS.address)
    authority.issue("agent", WEST.name, "west-1")
    testbed.wait_for("the controller to show its new certificate", lambda: shown_serial(authority) == authority.serial(CONTROLLER))
    testbed.wait_for("the renewed agent to reconnect", lambda: before - connections())
    expect(len(before - connections()) == 1, f"no other connection is dropped: {before - connections()}")

    # west-1's old certificate and west-2's only one: west-1 reconnects with its new one, and west-2 is rejected.
    authority.revoke(old)
    authority.revoke(authority.serial("west-2"))
    revoked = time.time()
    reload(testbed, CONTROLLER)
    testbed.wait_for("the revoked agent to be gone", lambda: not is_connected(testbed, "west-2"))
    testbed.wait_for("the renewed agent to be back", lambda: is_connected(testbed, "west-1"))
    testbed.wait_for("the revoked one to be turned away", lambda: [
        at for at in testbed.cluster.units.said(CONTROLLER, "a peer was rejected") if at > revoked])
    expect(not is_connected(testbed, "west-2"), "the revoked agent stays out")
    dropped = {region for region, _ in before - connections()}
    expect(dropped == {WEST.name}, f"no other connection is dropped: {dropped}")
    testbed.expect_serving(EAST, began)


def ours() -> str:
    return f"v=1;app={APPLICATION};epoch=1;region={EAST.name}"


def adopt(testbed: World, override: str | None = None) -> Answer:
    return testbed.order("dns", "adopt", APPLICATION, GROUP, *(["--override", override] if override else []))


def fingerprint(refused: Answer) -> str:
    found = re.search(r"--override ([0-9a-f]{16})", refused.view["message"])
    return found[1] if found else ""


def checks(testbed: World) -> set[str]:
    return {check["check"] for agent in testbed.ask("agents") for check in agent["checks"]}


def everybody_sees(testbed: World, check: str) -> bool:
    return all(any(one["check"] == check and one["status"] == "up" for one in agent["checks"]) for agent in testbed.ask("agents"))


def reload(testbed: World, *programs: str) -> None:
    for name in programs:
        testbed.cluster.program(name).process.send_signal(signal.SIGHUP)


def is_connected(testbed: World, agent: str) -> bool:
    return next(one["isConnected"] for one in testbed.ask("agents") if one["agent"] == agent)


def shown_serial(authority: Authority) -> str:
    """The serial of the certificate that the controller shows to its clients."""
    mine = authority.files(OPERATOR)
    shown = run_command("openssl", "s_client", "-connect", f"{WITNESS.address}:{CONTROLLER_PORT}",
                        "-cert", mine["certificate"], "-key", mine["key"], input="")
    return run_command("openssl", "x509", "-noout", "-serial", input=shown).strip().removeprefix("serial=")


def connections() -> set[tuple[str, str]]:
    """Every agent's connection to the controller: the region and its port there."""
    return {(region.name, port) for region in REGIONS for port in network.connected_ports(region, CONTROLLER_PORT)}
