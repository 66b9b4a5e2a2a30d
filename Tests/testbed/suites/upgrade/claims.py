"""One scenario of deploy/dev/suite upgrade. The steps, their order and their commands come from the guide.

    claims.py OLD_PACKAGES NEW_PACKAGES WORK LOGS SCENARIO
"""

import ctypes
import re
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from testbed.clients.writes import Write, writes
from testbed.hosts.network import CLONE_NEWNET
from testbed.hosts.systemd import Machine
from testbed.paths import DEPLOY
from testbed.suites.applications.products import INSTALLED
from testbed.suites.packages.cluster import confirmed, make_image, pauses, stored, unnoticed, wait_until_serving
from testbed.suites.upgrade.cluster import NEW, NEW_CLI, OLD_CLI, PAGE, UpgradeCluster
from testbed.support.answer import DONE, FAILED, Answer, expect
from testbed.support.claims import prove, wait_for
from testbed.support.programs import Failure, Program, run

#: What `holdfast controllers` and `holdfast status` say until the next controller may be restarted.
NOT_YET: re.Pattern[str] = re.compile("  offline  |restart no other controller yet")
#: In seconds, and longer than the lease that `holdfast init` sets.
SLOW_START: int = 8


def the_previous_release_guards_the_shop_with_three_controllers(cluster: UpgradeCluster) -> None:
    cluster.set_up("")


def the_previous_release_guards_the_shop_with_one_controller(cluster: UpgradeCluster) -> None:
    cluster.set_up("--controllers 1")


# The steps of the page


def back_up(cluster: UpgradeCluster, heading: str) -> None:
    cluster.follow(cluster.commands(heading))


def upgrade_cli(cluster: UpgradeCluster, heading: str) -> None:
    for host in cluster.desk, *cluster.controllers:
        for command in cluster.commands(heading):
            host.do(f"cd {NEW} && {command}")
    expect_clis_to_work(cluster)


def check_configuration(cluster: UpgradeCluster, heading: str) -> None:
    for host in cluster.agents:
        commands: list[str] = cluster.commands(heading, host)
        cluster.follow([command for command in commands if host in cluster.controllers or "holdfast-controller" not in command])


def upgrade_controllers(cluster: UpgradeCluster, heading: str) -> None:
    def restart(host: Machine, instead: str | None = None) -> None:
        install, *checks = cluster.commands(heading, host)
        cluster.desk.do(instead or install)
        for check in checks:
            wait_for_controllers(cluster, check)
        if not instead:
            try_old_cli(cluster, host)

    leader: Machine = cluster.leader()
    followers: list[Machine] = [host for host in cluster.controllers if host is not leader]
    for host in followers:
        restart(host)
    if followers:
        expect(cluster.leader() is leader, "upgrading a follower changes no leader")
        expect_clis_to_work(cluster)
        # The page's order never has a new leader with an old follower, but any election during an upgrade may.
        restart(leader, instead=f"ssh root@{leader.address} systemctl restart holdfast-controller")
        expect(cluster.leader() in followers, "a controller of the new release leads")
        expect(cluster.running_version(leader, "holdfast-controller") == cluster.old_version, "one of the old release follows it")
        expect_clis_to_work(cluster)
    restart(leader)
    expect_clis_to_work(cluster)


def wait_for_controllers(cluster: UpgradeCluster, check: str) -> None:
    def may_continue() -> bool:
        answer: Answer = cluster.desk.type(check)
        return answer.code == DONE and not NOT_YET.search(answer.text)

    wait_for(f"`{check}` to allow the next restart", may_continue)


def try_old_cli(cluster: UpgradeCluster, upgraded: Machine) -> None:
    """A release may refuse the previous CLI, if it names the upgrade step. Otherwise that CLI has to work until the end."""
    answer: Answer = cluster.desk.type(f"{OLD_CLI} status --controller {upgraded.address}")
    if answer.code != DONE:
        step: str = f"install holdfast {cluster.new_version.split()[0]}"
        expect(step in answer.text + answer.error, f"the old CLI works, or is told to {step}: {answer}")
        print(f"   {upgraded.address} refuses the old CLI, and names the upgrade step", flush=True)
        cluster.clis = [NEW_CLI]


def upgrade_other_agents(cluster: UpgradeCluster, heading: str) -> None:
    for host in *reversed(cluster.witness.hosts), *reversed(cluster.west.hosts):
        install, agents = cluster.commands(heading, host)
        cluster.desk.do(install)
        wait_for_agent(cluster, agents, host)
    # The active region's agents are still of the old release.
    expect_clis_to_work(cluster, must_be_ready=False)


def upgrade_active_agents(cluster: UpgradeCluster, heading: str) -> None:
    pause, _, _, resume = cluster.commands(heading)
    cluster.desk.do(pause)
    # As on a busy host, the primary's new agent starts only after a lease would have expired.
    delay: str = "/run/systemd/system/holdfast-agent.service.d"
    cluster.home.do(f"mkdir -p {delay} && printf '[Service]\\nExecStartPre=/bin/sleep {SLOW_START}\\n' >{delay}/slow.conf")
    for host in reversed(cluster.east.hosts):
        _, install, agents, _ = cluster.commands(heading, host)
        cluster.desk.do(install)
        wait_for_agent(cluster, agents, host)
    cluster.home.do(f"rm -r {delay} && systemctl daemon-reload")
    cluster.desk.do(resume)


def wait_for_agent(cluster: UpgradeCluster, agents: str, host: Machine) -> None:
    row: str = rf"(?m)^{re.escape(host.address)} +\S+ +connected .*{re.escape(cluster.new_version)}"
    wait_for(f"`{agents}` to show {host.address} upgraded", lambda: re.search(row, cluster.desk.do(agents)))


def update_triggers(cluster: UpgradeCluster, heading: str) -> None:
    [status] = cluster.commands(heading, cluster.home)
    wait_for("the agent to upgrade the triggers", lambda: cluster.desk.type(status).code == 0)
    output: str = cluster.desk.do(status)
    expect("1 of 1 tables have the fence" in output, f"the shop's table has the triggers: {output}")
    expect_clis_to_work(cluster)


def verify(cluster: UpgradeCluster, heading: str) -> None:
    for command in cluster.commands(heading):
        wait_until_passing(cluster, command)


#: By the page's headings, without their numbers.
STEPS: dict[str, Callable[[UpgradeCluster, str], None]] = {
    "Upgrade the CLI": upgrade_cli,
    "Back up Holdfast": back_up,
    "Check the configuration": check_configuration,
    "Upgrade the controllers": upgrade_controllers,
    "Upgrade the other regions' agents": upgrade_other_agents,
    "Upgrade the active region's agents": upgrade_active_agents,
    "Update the fence inside PostgreSQL": update_triggers,
    "Verify the upgrade": verify,
}


def wait_until_passing(cluster: UpgradeCluster, command: str) -> None:
    """`ready` fails for some seconds after a restart, while a handover grant could delay a failover."""
    wait_for(f"`{command}` to pass", lambda: cluster.desk.type(command).code == DONE, pause=1)


def expect_clis_to_work(cluster: UpgradeCluster, must_be_ready: bool = True) -> None:
    """Each also writes records, which the other reads and every controller has to apply."""
    for cli, other in zip(cluster.clis, reversed(cluster.clis)):
        cluster.desk.type(f"{cli} status").must_be(DONE, "shop", cluster.east.name)
        cluster.desk.type(f"{cli} agents").must_be(DONE, *(host.address for host in cluster.agents))
        reason: str = f"probe-{time.monotonic_ns()}"
        cluster.desk.do(f"{cli} freeze shop --reason {reason} && {other} unfreeze shop --reason over")
        cluster.desk.type(f"{other} journal tail -n 1000").must_be(DONE, reason)
        if must_be_ready:
            wait_until_passing(cluster, f"{cli} ready")
        else:
            answer: Answer = cluster.desk.type(f"{cli} ready")
            expect(answer.code in (DONE, FAILED) and "shop" in answer.text, f"`ready` gives a verdict: {answer}")


# The claims


def the_procedure_of_the_guide_disturbs_nothing(cluster: UpgradeCluster) -> None:
    headings: list[tuple[str, str]] = re.findall(r"(?m)^### (\d+\. (.*))$", (DEPLOY / "guide" / PAGE).read_text())
    expect({title for _, title in headings} == set(STEPS), f"{PAGE} has the steps {list(STEPS)}")
    with cluster.undisturbed():
        since: float = time.monotonic()
        for heading, title in headings:
            began: float = time.monotonic()
            STEPS[title](cluster, heading)
            outages: list[float] = [round(one, 1) for one in pauses(cluster.home, since)]
            expect(not outages, f"no write is refused, but by the end of '{heading}' they were for {outages} s")
            print(f"   {time.monotonic() - began:6.1f} s  {heading}", flush=True)
    cluster.expect_one_writer()


def every_program_runs_the_new_release(cluster: UpgradeCluster) -> None:
    versions: dict[str, str] = {"the CLI": cluster.desk.do("holdfast --version").strip()}
    for unit, hosts in ("holdfast-controller", cluster.controllers), ("holdfast-agent", cluster.agents):
        versions |= {f"{unit} on {host.address}": cluster.running_version(host, unit) for host in hosts}
    versions |= {f"the report of {agent['agent']}": agent["version"] for agent in cluster.view("agents")}
    expect(set(versions.values()) == {cluster.new_version}, f"all are {cluster.new_version}: {versions}")
    cluster.desk.do("holdfast ready")


def a_partition_fails_over_with_one_writer_at_a_time(cluster: UpgradeCluster) -> None:
    """Unlike a power cut, it leaves the old primary and its writer running, so only the upgraded fence can stop them."""
    replicated: set[str] = confirmed(cluster.home)
    wait_for("the standby to catch up", lambda: replicated <= stored(cluster.away))
    began: float = time.monotonic()
    cluster.east.cut("drop")
    wait_until_serving(cluster.away)
    cluster.east.join()
    wait_for("the old region's agents", lambda: all(agent["isConnected"] for agent in cluster.view("agents")), pause=1)
    with unnoticed(cluster.away):
        pass
    old: list[Write] = [one for one in writes(cluster.home) if one.is_taken]
    new: list[Write] = [one for one in writes(cluster.away) if one.is_taken]
    expect(old[-1].answered < new[0].asked, f"the old primary's last write, {old[-1]}, precedes the new one's first, {new[0]}")
    expect(replicated | confirmed(cluster.away) <= stored(cluster.away), "the new primary has every write from before the partition")
    expect(cluster.application()["activeRegion"] == cluster.west.name, "the standby region is active")
    expect(any(page.at > began for page in cluster.pager.pages), "the on-call is paged")
    print(f"   fenced after {old[-1].answered - began:.1f} s, served again after {new[0].answered - began:.1f} s", flush=True)


def the_journal_of_both_releases_verifies(cluster: UpgradeCluster) -> None:
    records: list[dict[str, Any]] = cluster.journal(NEW_CLI)
    kept: int = len(cluster.old_records)
    expect(0 < kept < len(records) and records[:kept] == cluster.old_records, "the journal continues the previous release's")
    cluster.desk.do("holdfast control-plane backup after.backup && for file in *.backup; do holdfast control-plane backup verify $file || exit; done")
    option: str = "--etcd /etc/holdfast/controller.yaml" if len(cluster.controllers) > 1 else ""
    for host in cluster.controllers:
        host.do("systemctl stop holdfast-controller")
        verified: int = host.type(f"holdfast journal verify {option} --output json").must_be(DONE).view["lastGood"]
        expect(verified >= records[-1]["position"], f"{host.address} has all {len(records)} records, but verifies {verified}")
        host.do("systemctl start holdfast-controller")


UPGRADE: list[Callable[[UpgradeCluster], None]] = [
    the_procedure_of_the_guide_disturbs_nothing, every_program_runs_the_new_release,
    a_partition_fails_over_with_one_writer_at_a_time, the_journal_of_both_releases_verifies]
SCENARIOS: dict[str, list[Callable[[UpgradeCluster], None]]] = {
    "three": [the_previous_release_guards_the_shop_with_three_controllers, *UPGRADE],
    "one": [the_previous_release_guards_the_shop_with_one_controller, *UPGRADE],
}


def run_scenario(cluster: UpgradeCluster, name: str, logs: Path) -> None:
    try:
        prove(cluster, SCENARIOS[name])
    except Failure:
        cluster.keep_logs(logs)
        raise
    finally:
        cluster.close()


def main() -> int:
    old, new, work, logs = map(Path, sys.argv[1:5])
    # What systemd-nspawn keeps in /run, and the disks of the hosts, are gone with this process.
    for place in "/run", work:
        run("mount", "-t", "tmpfs", "tmpfs", place)
    try:
        make_image(work, INSTALLED / "debian", old, upgrade=new)
        expect(ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0, "this process gets a network of its own")
        run_scenario(UpgradeCluster(work), sys.argv[5], logs)
        return 0
    except Failure as failure:
        print(f"deploy/dev/suite upgrade: {failure}", file=sys.stderr)
        return 1
    finally:
        Program.end_all()


if __name__ == "__main__":
    sys.exit(main())
