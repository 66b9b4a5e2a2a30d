"""What is changed while it runs: operators' plans and certificates take effect, and what strangers do to DNS is repaired or left alone."""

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


def run(world: World) -> None:
    plan = with_hooks_before_dns(world.with_long_leases(PLAN), "copy")
    copy = hooks.Hook(world.directory, "copy", f"until test -e {world.directory}/copied; do sleep 0.1; done")
    world.build()
    world.start_cluster(hooks.of_serving_regions(copy=copy))
    world.apply_plan(plan, adopts=False)
    world.watch(EAST)
    world.dry_run().must_be(REFUSED, f"holdfast dns adopt {APPLICATION} {GROUP}")
    world.prove(records_under_a_foreign_token_are_adopted_by_name_only)
    world.prove(a_strangers_dns_change_is_repaired)
    world.prove(a_higher_epoch_in_dns_is_left_alone)
    better = changed(plan, DNS, PAGES + DNS)
    world.prove(a_changed_plan_reaches_the_agents, better)
    world.prove(a_bad_plan_is_refused_with_its_place, better)
    world.prove(a_hook_that_cannot_start_is_reported_before_a_move)
    world.prove(no_plan_is_applied_under_a_move, plan, copy)
    world.prove(a_record_without_its_token_stops_a_move)
    world.prove(a_revoked_agent_is_shut_out_and_a_renewed_one_is_not)


def records_under_a_foreign_token_are_adopted_by_name_only(world: World) -> None:
    updates.set_token(world.directory, "v=1;app=bookshop;epoch=4;region=us-east-1")
    refused = adopt(world).must_be(REFUSED, "already carries a token: v=1;app=bookshop")
    adopt(world, "0123456789abcdef").must_be(REFUSED, "check them again")
    adopt(world, fingerprint(refused)).must_be(DONE)
    adoption = world.record("dns.adopted")
    taken_over = (adoption["by"], adoption["override"])
    expect(taken_over == (OPERATOR, fingerprint(refused)), f"who took over what: {adoption}")
    expect(world.token() == ours(), f"our token stands: {world.token()}")
    adopt(world).must_be(DONE)


def a_strangers_dns_change_is_repaired(world: World) -> None:
    spoilt = time.time()
    updates.set_address(world.directory, WEST.address)
    world.wait_for("the stranger's answer", lambda: world.names.changed_to(WEST, spoilt))
    world.wait_for("the right answer again", lambda: world.names.changed_to(EAST, spoilt))
    drift = world.record("dns.drifted", since=spoilt)
    expect(WEST.address in " ".join(drift["details"]), f"the drift says what stood: {drift}")
    repair = world.record("dns.repaired", since=spoilt)
    expect(repair["epoch"] == 1, f"the repair is done under the committed epoch: {repair}")
    incident = world.record("incident.opened", since=spoilt)
    expect("drifted" in incident["title"], f"the incident says so: {incident}")
    world.record("incident.resolved", since=spoilt, matches=lambda one: one["id"] == incident["id"])
    expect(world.token() == ours(), f"the token is what it was: {world.token()}")


def a_higher_epoch_in_dns_is_left_alone(world: World) -> None:
    """It says that we are the stale side."""
    higher = f"v=1;app={APPLICATION};epoch=7;region={WEST.name}"
    spoilt = time.time()
    updates.set_token(world.directory, higher)
    updates.set_address(world.directory, WEST.address)
    drift = world.record("dns.drifted", since=spoilt, matches=lambda one: "epoch=7" in " ".join(one["details"]))
    incident = world.record("incident.opened", since=spoilt, matches=lambda one: "may not change it" in one["title"])
    world.record("notification.delivered", since=spoilt, matches=lambda one: "may not change it" in one["title"])
    expect(world.token() == higher and not world.journal.first("dns.repaired", spoilt), f"nothing is repaired: {drift}")
    refused = adopt(world).must_be(REFUSED, "epoch=7")
    adopt(world, fingerprint(refused)).must_be(DONE)
    world.wait_for("the right answer", lambda: world.names.changed_to(EAST, spoilt))
    world.record("incident.resolved", since=spoilt, matches=lambda one: one["id"] == incident["id"])


def a_changed_plan_reaches_the_agents(world: World, better: str) -> None:
    expect(checks(world) == {"api"}, f"the agents run what the plan says: {checks(world)}")
    began = time.time()
    file = world.cluster.plan_file(better)
    world.operate("plan", "diff", file).must_be(DONE, "pages")
    world.order("plan", "apply", file, reason="check pages too").must_be(DONE, "version 2")
    world.wait_for("every agent to run the new check", lambda: everybody_sees(world, "pages"))
    applied = world.record("plan.applied", since=began)
    expect((applied["by"], applied["reason"]) == (OPERATOR, "check pages too"), f"who applied it, and why: {applied}")
    world.expect_calm(EAST, began)


def a_bad_plan_is_refused_with_its_place(world: World, better: str) -> None:
    """By the linter and by the controller."""
    file = world.cluster.plan_file
    bad = changed(better, HOOK_TIMEOUT, f"{HOOK_TIMEOUT}        needs: nobody\n")
    place = f"plan.yaml:{bad.splitlines().index('        needs: nobody') + 1}:"
    world.cluster.tool.try_offline("plan", "lint", file(bad)).must_be(FAILED, place, "nobody")
    world.order("plan", "apply", file(bad)).must_be(FAILED, place, "nobody")
    world.order("plan", "apply", file("regions: [\n")).must_be(FAILED, "plan.yaml:")
    world.order("plan", "apply", file(changed(better, "role: active", "role: witness"))).must_be(FAILED, "plan.yaml:")
    shown = world.ask("plan", "show", APPLICATION)
    expect(shown["version"] == 2 and shown["source"] == file(better).read_text(), "the applied plan is what it was")
    expect(checks(world) == {"api", "pages"}, "and so are the checks")


def a_hook_that_cannot_start_is_reported_before_a_move(world: World) -> None:
    texts = {file: file.read_text() for file in (world.directory / f"{agent}.yaml" for agent in WEST.agents)}
    for file, text in texts.items():
        file.write_text(changed(text, '"/bin/sh"', '"/bin/no-such-sh"'))
    reload(world, *WEST.agents)
    world.wait_for("the missing program to be reported", lambda: "there is no program /bin/no-such-sh" in world.operate("ready").text)
    for file, text in texts.items():
        file.write_text(text)
    reload(world, *WEST.agents)
    world.wait_for("a failover to be possible again", lambda: world.operate("ready").code == DONE)


def no_plan_is_applied_under_a_move(world: World, plan: str, copy: hooks.Hook) -> None:
    began = time.time()
    world.order("switchover", APPLICATION, "--to", WEST.name, "--no-follow").must_be(DONE)
    world.wait_for("the hook to run", lambda: copy.runs)
    world.order("plan", "apply", world.cluster.plan_file(plan)).must_be(REFUSED, "is being moved")
    (world.directory / "copied").touch()
    world.expect_move(WEST, began)
    world.order("plan", "apply", world.cluster.plan_file(plan)).must_be(DONE, "version 3")
    world.wait_for("every agent to drop the check", lambda: checks(world) == {"api"})
    expect(world.application()["activeRegion"] == WEST.name, "applying never moves the application")


def a_record_without_its_token_stops_a_move(world: World) -> None:
    world.wait_until_movable()
    updates.remove_token(world.directory)
    began = time.time()
    world.order("switchover", APPLICATION, "--to", EAST.name, "--no-follow").must_be(DONE)
    execution = world.record("execution.started", since=began)["id"]
    world.wait_for("an operator to be waited for", lambda: world.execution(execution)["state"] == "waitingForPerson")
    dns = world.step(execution, "dns")
    expect(dns["state"] == "failed" and "has no token" in dns["reason"], f"the step says what is missing: {dns}")
    expect(world.names.answer.addresses == [WEST.address], "the record leads where it led")
    world.order("executions", "abort", execution).must_be(DONE)
    world.operate("executions", "follow", execution).must_be(FAILED, "aborted")
    adopt(world).must_be(DONE)
    world.wait_for("the answer of the committed epoch", lambda: world.names.changed_to(EAST, began))


def a_revoked_agent_is_shut_out_and_a_renewed_one_is_not(world: World) -> None:
    world.wait_until_well(EAST)
    authority = world.cluster.authority
    before, began = connections(), time.time()
    # Both sides read their new certificates. Only the agent with a new one reconnects.
    old = authority.serial("west-1")
    authority.issue("controller", CONTROLLER, ip=WITNESS.address)
    authority.issue("agent", WEST.name, "west-1")
    world.wait_for("the controller to show its new certificate", lambda: shown_serial(authority) == authority.serial(CONTROLLER))
    world.wait_for("the renewed agent to reconnect", lambda: before - connections())
    expect(len(before - connections()) == 1, f"no other connection is dropped: {before - connections()}")

    # The old one of west-1 and the only one of west-2: the first is back with its new one, the second is turned away.
    authority.revoke(old)
    authority.revoke(authority.serial("west-2"))
    revoked = time.time()
    reload(world, CONTROLLER)
    world.wait_for("the revoked agent to be gone", lambda: not is_connected(world, "west-2"))
    world.wait_for("the renewed agent to be back", lambda: is_connected(world, "west-1"))
    world.wait_for("the revoked one to be turned away", lambda: [
        at for at in world.cluster.units.said(CONTROLLER, "a peer was rejected") if at > revoked])
    expect(not is_connected(world, "west-2"), "the revoked agent stays out")
    dropped = {region for region, _ in before - connections()}
    expect(dropped == {WEST.name}, f"no other connection is dropped: {dropped}")
    world.expect_serving(EAST, began)


def ours() -> str:
    return f"v=1;app={APPLICATION};epoch=1;region={EAST.name}"


def adopt(world: World, override: str | None = None) -> Answer:
    return world.order("dns", "adopt", APPLICATION, GROUP, *(["--override", override] if override else []))


def fingerprint(refused: Answer) -> str:
    found = re.search(r"--override ([0-9a-f]{16})", refused.view["message"])
    return found[1] if found else ""


def checks(world: World) -> set[str]:
    return {check["check"] for agent in world.ask("agents") for check in agent["checks"]}


def everybody_sees(world: World, check: str) -> bool:
    return all(any(one["check"] == check and one["status"] == "up" for one in agent["checks"]) for agent in world.ask("agents"))


def reload(world: World, *programs: str) -> None:
    for name in programs:
        world.cluster.program(name).process.send_signal(signal.SIGHUP)


def is_connected(world: World, agent: str) -> bool:
    return next(one["isConnected"] for one in world.ask("agents") if one["agent"] == agent)


def shown_serial(authority: Authority) -> str:
    """The serial of the certificate that the controller shows to its clients."""
    mine = authority.files(OPERATOR)
    shown = run_command("openssl", "s_client", "-connect", f"{WITNESS.address}:{CONTROLLER_PORT}",
                        "-cert", mine["certificate"], "-key", mine["key"], input="")
    return run_command("openssl", "x509", "-noout", "-serial", input=shown).strip().removeprefix("serial=")


def connections() -> set[tuple[str, str]]:
    """Every agent's connection to the controller: the region and its port there."""
    return {(region.name, port) for region in REGIONS for port in network.connected_ports(region, CONTROLLER_PORT)}
