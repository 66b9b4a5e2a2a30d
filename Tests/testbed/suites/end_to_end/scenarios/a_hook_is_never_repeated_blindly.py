"""A hook's lines are seen while it runs. An operator decides about one that fails. One without a known result is inspected first."""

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
# The length of a packet that only confirms.
EMPTY = 80


def run(world: World) -> None:
    def until(name: str) -> str:
        return f"until test -e {world.directory}/{name}; do sleep 0.1; done"

    def first_until(name: str) -> str:
        return f"test $HOLDFAST_ATTEMPT -gt 1 || {until(name)}"

    copy = hooks.Hook(world.directory, "copy", f"""
        for part in 1 2 3 4; do echo "$HOLDFAST_COLOUR part $part"; {until("seen")}; done
        echo ::output version=7""")
    warm = hooks.Hook(world.directory, "warm", f"test -e {world.directory}/warm || {{ echo the cache is cold >&2; exit 7; }}")
    mark = world.directory / "done.mark"
    done = hooks.Hook(world.directory, "done", f"{first_until('done.end')}; touch {mark}", inspect=f"test -e {mark}")
    undone = hooks.Hook(world.directory, "undone", first_until("undone.end"), inspect="exit 1")
    heard = hooks.Hook(world.directory, "heard", until("heard.end"))
    lost = hooks.Hook(world.directory, "lost", "true")
    # The other agent of the region has none of them, and says that it has not run them either.
    found = hooks.of_first_agents(copy=copy, warm=warm, done=done, undone=undone, heard=heard, lost=lost)
    world.begin(with_steps_before_dns(PLAN, STEPS, "warm"), found)
    world.prove(its_lines_are_seen_while_it_runs)
    world.prove(a_failed_one_waits_for_an_operator_who_retries_or_skips_it, copy, warm)
    world.prove(an_operator_aborts_what_waits)

    apply(world, with_hooks_before_dns(PLAN, "done", "undone").replace("        timeout: 1m\n", f"        timeout: 1m\n{RETRY}"))
    world.prove(only_what_was_not_done_is_repeated, done, undone)
    apply(world, with_hooks_before_dns(PLAN, "heard", "lost"))
    world.prove(a_request_that_was_lost_is_sent_again, heard, lost)


def its_lines_are_seen_while_it_runs(world: World) -> None:
    execution = begin_move(world, WEST)
    follower = world.follow(execution)
    world.wait_for("the first line of the hook", lambda: follower.saw("blue part 1"))
    expect(world.step(execution, "copy")["state"] == "running", "its line is seen while the hook runs")
    (world.directory / "seen").touch()
    wait_for_operator(world, execution)
    printed = [line["text"].strip() for line in world.execution(execution)["output"]]
    expect(all(f"blue part {part}" in printed for part in range(1, 5)), f"`executions show` has its lines: {printed}")
    expect(world.step(execution, "copy")["outputs"] == {"version": "7"}, "its output is kept")


def a_failed_one_waits_for_an_operator_who_retries_or_skips_it(world: World, copy: hooks.Hook, warm: hooks.Hook) -> None:
    execution = world.record("execution.started")["id"]
    failed = world.step(execution, "warm")
    expect(failed["state"] == "failed" and "exit code 7" in failed["reason"], f"the failure says why: {failed}")
    world.record("notification.delivered", matches=lambda one: "warm needs an operator" in one["title"])
    expect(world.names.answer.addresses == [EAST.address], "what needs the failed step has not begun")

    world.order("executions", "retry", execution, "dns").must_be(REFUSED, "only one that failed or is in doubt")
    world.order("executions", "retry", execution, "warm", reason="warmer now").must_be(DONE)
    world.wait_for("the second try to fail", lambda: is_failed(world, execution, "warm", attempt=2))
    world.order("executions", "skip", execution, "warm", reason="it warms by itself").must_be(DONE)
    ended = world.record("execution.ended")
    expect(ended["outcome"] in ("succeeded", "succeededWithFailures"), f"the rest is done: {ended}")
    world.operate("executions", "follow", execution).must_be(DONE)
    world.wait_for("the new answer", lambda: world.names.answer.addresses == [WEST.address])
    retried, skipped = world.record("execution.stepRetried"), world.record("execution.stepSkipped")
    expect((retried["by"], retried["reason"]) == (OPERATOR, "warmer now"), f"who retried, and why: {retried}")
    expect((skipped["by"], skipped["reason"]) == (OPERATOR, "it warms by itself"), f"who skipped, and why: {skipped}")
    expect((copy.runs, warm.runs) == (1, 2), f"each hook ran as often as it was tried: {copy.runs}, {warm.runs}")


def an_operator_aborts_what_waits(world: World) -> None:
    world.wait_until_movable()
    execution = begin_move(world, EAST)
    wait_for_operator(world, execution)
    world.order("executions", "abort", execution, reason="not today").must_be(DONE)
    world.operate("executions", "follow", execution).must_be(FAILED, "aborted")
    aborted = world.record("execution.aborted", matches=lambda one: one["execution"] == execution)
    expect((aborted["by"], aborted["reason"]) == (OPERATOR, "not today"), f"who aborted, and why: {aborted}")
    expect(world.step(execution, "dns")["state"] == "waiting", "nothing more has begun")
    # And from there to where it works.
    (world.directory / "warm").touch()
    world.wait_until_movable()
    world.order("switchover", APPLICATION, "--to", WEST.name).must_be(DONE, "succeeded")
    world.wait_for_orders(WEST)


def only_what_was_not_done_is_repeated(world: World, done: hooks.Hook, undone: hooks.Hook) -> None:
    """Their agent is killed while they run, and they live on for a moment."""
    guardian, began = EAST.agents[0], time.time()
    begin_move(world, EAST)
    for hook in (done, undone):
        wait_until_it_runs(world, hook)
        world.cluster.units.kill(guardian)
        world.cluster.start_agent(guardian)
        (world.directory / f"{hook.name}.end").touch()
    world.expect_move(EAST, began)
    expect((done.runs, undone.runs) == (1, 2), f"one was done, the other was not: {done.runs}, {undone.runs}")


def a_request_that_was_lost_is_sent_again(world: World, heard: hooks.Hook, lost: hooks.Hook) -> None:
    """It is not in doubt: the next controller asks the agents, who have never heard of it."""
    began = time.time()
    begin_move(world, WEST)
    wait_until_it_runs(world, heard)
    # On these connections agents are heard, and what is sent to them is lost: only packets without content get in.
    ports = ", ".join(network.connected_ports(WEST, CONTROLLER_PORT))
    network.obstruct(WEST, f"input tcp dport {{ {ports} }} meta length > {EMPTY}")
    (world.directory / "heard.end").touch()
    world.record("execution.stepStarted", since=began, matches=lambda one: one["step"] == "lost")
    expect(lost.runs == 0, "the request is lost on its way")
    world.cluster.kill_controller()
    world.cluster.start_controller()
    world.expect_move(WEST, began)
    expect((heard.runs, lost.runs) == (1, 1), f"every hook ran once: {heard.runs}, {lost.runs}")


def apply(world: World, plan: str) -> None:
    world.order("plan", "apply", world.cluster.plan_file(plan)).must_be(DONE)
    world.wait_until_movable()


def begin_move(world: World, target: Region) -> str:
    began = time.time()
    world.order("switchover", APPLICATION, "--to", target.name, "--no-follow").must_be(DONE)
    return world.record("execution.started", since=began)["id"]


def wait_until_it_runs(world: World, hook: hooks.Hook) -> None:
    world.wait_for(f"the hook {hook.name}", lambda: hook.runs)


def wait_for_operator(world: World, execution: str) -> None:
    world.wait_for("an operator to be waited for", lambda: world.execution(execution)["state"] == "waitingForPerson")


def is_failed(world: World, execution: str, step: str, attempt: int) -> bool:
    found = world.step(execution, step)
    return found["state"] == "failed" and found["attempt"] == attempt
