"""Hook output streams live. A failed hook waits for an operator; one with an unknown outcome is inspected first."""

import time

from testbed.clusters.printshop import hooks
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import with_hooks_before_dns, with_steps_before_dns
from testbed.clusters.printshop.world import World
from testbed.hosts import network
from testbed.hosts.regions import APPLICATION, CONTROLLER_PORT, EAST, OPERATOR, WEST, Region
from testbed.support.answer import DONE, FAILED, REFUSED, expect

SECONDS = 45
STEPS = """      - id: copy
        uses: hook
        with: {region: "{{target}}", hook: copy, parameters: {colour: blue}}
        timeout: 1m
        outputs: [version]
      - id: warm
        uses: hook
        with: {region: "{{target}}", hook: warm}
        timeout: 1m
        needs: copy
"""
RETRY = "        retry: {attempts: 2, backoff: 500ms}\n"
# The length of a bare ACK.
EMPTY = 80


def run(testbed: World) -> None:
    def until(name: str) -> str:
        return f"until test -e {testbed.directory}/{name}; do sleep 0.1; done"

    def first_until(name: str) -> str:
        return f"test $HOLDFAST_ATTEMPT -gt 1 || {until(name)}"

    copy = hooks.Hook(testbed.directory, "copy", f"""
        for part in 1 2 3 4; do echo "$HOLDFAST_COLOUR part $part"; {until("seen")}; done
        echo ::output version=7""")
    warm = hooks.Hook(testbed.directory, "warm", f"test -e {testbed.directory}/warm || {{ echo the cache is cold >&2; exit 7; }}")
    mark = testbed.directory / "done.mark"
    done = hooks.Hook(testbed.directory, "done", f"{first_until('done.end')}; touch {mark}", inspect=f"test -e {mark}")
    undone = hooks.Hook(testbed.directory, "undone", first_until("undone.end"), inspect="exit 1")
    heard = hooks.Hook(testbed.directory, "heard", until("heard.end"))
    lost = hooks.Hook(testbed.directory, "lost", "true")
    # The other agent of the region has none of them, and says that it has not run them either.
    found = hooks.of_first_agents(copy=copy, warm=warm, done=done, undone=undone, heard=heard, lost=lost)
    testbed.begin(with_steps_before_dns(PLAN, STEPS, "warm"), found)
    testbed.prove(its_lines_are_seen_while_it_runs)
    testbed.prove(a_failed_one_waits_for_an_operator_who_retries_or_skips_it, copy, warm)
    testbed.prove(an_operator_aborts_what_waits)

    apply(testbed, with_hooks_before_dns(PLAN, "done", "undone").replace("        timeout: 1m\n", f"        timeout: 1m\n{RETRY}"))
    testbed.prove(only_what_was_not_done_is_repeated, done, undone)
    apply(testbed, with_hooks_before_dns(PLAN, "heard", "lost"))
    testbed.prove(a_request_that_was_lost_is_sent_again, heard, lost)


def its_lines_are_seen_while_it_runs(testbed: World) -> None:
    execution = begin_move(testbed, WEST)
    follower = testbed.follow(execution)
    testbed.wait_for("the first line of the hook", lambda: follower.saw("blue part 1"))
    expect(testbed.step(execution, "copy")["state"] == "running", "its line is seen while the hook runs")
    (testbed.directory / "seen").touch()
    wait_for_operator(testbed, execution)
    printed = [line["text"].strip() for line in testbed.execution(execution)["output"]]
    expect(all(f"blue part {part}" in printed for part in range(1, 5)), f"`executions show` has its lines: {printed}")
    expect(testbed.step(execution, "copy")["outputs"] == {"version": "7"}, "its output is kept")


def a_failed_one_waits_for_an_operator_who_retries_or_skips_it(testbed: World, copy: hooks.Hook, warm: hooks.Hook) -> None:
    execution = testbed.record("execution.started")["id"]
    failed = testbed.step(execution, "warm")
    expect(failed["state"] == "failed" and "exit code 7" in failed["reason"], f"the failure says why: {failed}")
    testbed.record("notification.delivered", matches=lambda one: "warm needs an operator" in one["title"])
    expect(testbed.names.answer.addresses == [EAST.address], "what needs the failed step has not begun")

    testbed.order("executions", "retry", execution, "dns").must_be(REFUSED, "only one that failed or is in doubt")
    testbed.order("executions", "retry", execution, "warm", reason="warmer now").must_be(DONE)
    testbed.wait_for("the second try to fail", lambda: is_failed(testbed, execution, "warm", attempt=2))
    testbed.order("executions", "skip", execution, "warm", reason="it warms by itself").must_be(DONE)
    ended = testbed.record("execution.ended")
    expect(ended["outcome"] in ("succeeded", "succeededWithFailures"), f"the rest is done: {ended}")
    testbed.operate("executions", "follow", execution).must_be(DONE)
    testbed.wait_for("the new answer", lambda: testbed.names.answer.addresses == [WEST.address])
    retried, skipped = testbed.record("execution.stepRetried"), testbed.record("execution.stepSkipped")
    expect((retried["by"], retried["reason"]) == (OPERATOR, "warmer now"), f"who retried, and why: {retried}")
    expect((skipped["by"], skipped["reason"]) == (OPERATOR, "it warms by itself"), f"who skipped, and why: {skipped}")
    expect((copy.runs, warm.runs) == (1, 2), f"each hook ran as often as it was tried: {copy.runs}, {warm.runs}")


def an_operator_aborts_what_waits(testbed: World) -> None:
    testbed.wait_until_movable()
    execution = begin_move(testbed, EAST)
    wait_for_operator(testbed, execution)
    testbed.order("executions", "abort", execution, reason="not today").must_be(DONE)
    testbed.operate("executions", "follow", execution).must_be(FAILED, "aborted")
    aborted = testbed.record("execution.aborted", matches=lambda one: one["execution"] == execution)
    expect((aborted["by"], aborted["reason"]) == (OPERATOR, "not today"), f"who aborted, and why: {aborted}")
    expect(testbed.step(execution, "dns")["state"] == "waiting", "nothing more has begun")
    # And from there to where it works.
    (testbed.directory / "warm").touch()
    testbed.wait_until_movable()
    testbed.order("switchover", APPLICATION, "--to", WEST.name).must_be(DONE, "succeeded")
    testbed.wait_for_orders(WEST)


def only_what_was_not_done_is_repeated(testbed: World, done: hooks.Hook, undone: hooks.Hook) -> None:
    """The agent is killed while the hooks run, and they briefly outlive it."""
    guardian, began = EAST.agents[0], time.time()
    begin_move(testbed, EAST)
    for hook in (done, undone):
        wait_until_it_runs(testbed, hook)
        testbed.cluster.units.kill(guardian)
        testbed.cluster.start_agent(guardian)
        (testbed.directory / f"{hook.name}.end").touch()
    testbed.expect_move(EAST, began)
    expect((done.runs, undone.runs) == (1, 2), f"one was done, the other was not: {done.runs}, {undone.runs}")


def a_request_that_was_lost_is_sent_again(testbed: World, heard: hooks.Hook, lost: hooks.Hook) -> None:
    """The outcome is known: the next controller queries the agents, which never received the step."""
    began = time.time()
    begin_move(testbed, WEST)
    wait_until_it_runs(testbed, heard)
    # One-way loss: the agents' packets arrive, but only packets without payload reach the agents.
    ports = ", ".join(network.connected_ports(WEST, CONTROLLER_PORT))
    network.obstruct(WEST, f"input tcp dport {{ {ports} }} meta length > {EMPTY}")
    (testbed.directory / "heard.end").touch()
    testbed.record("execution.stepStarted", since=began, matches=lambda one: one["step"] == "lost")
    expect(lost.runs == 0, "the request is lost on its way")
    testbed.cluster.kill_controller()
    testbed.cluster.start_controller()
    testbed.expect_move(WEST, began)
    expect((heard.runs, lost.runs) == (1, 1), f"every hook ran once: {heard.runs}, {lost.runs}")


def apply(testbed: World, plan: str) -> None:
    testbed.order("plan", "apply", testbed.cluster.plan_file(plan)).must_be(DONE)
    testbed.wait_until_movable()


def begin_move(testbed: World, target: Region) -> str:
    began = time.time()
    testbed.order("switchover", APPLICATION, "--to", target.name, "--no-follow").must_be(DONE)
    return testbed.record("execution.started", since=began)["id"]


def wait_until_it_runs(testbed: World, hook: hooks.Hook) -> None:
    testbed.wait_for(f"the hook {hook.name}", lambda: hook.runs)


def wait_for_operator(testbed: World, execution: str) -> None:
    testbed.wait_for("an operator to be waited for", lambda: testbed.execution(execution)["state"] == "waitingForPerson")


def is_failed(testbed: World, execution: str, step: str, attempt: int) -> bool:
    found = testbed.step(execution, step)
    return found["state"] == "failed" and found["attempt"] == attempt
