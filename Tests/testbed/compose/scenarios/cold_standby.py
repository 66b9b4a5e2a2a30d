"""deploy/examples/compose-cold under write load: the active region is lost, returns fenced, and takes over again."""

import time

from testbed.clusters.printshop.objectives import foretold_loss
from testbed.clusters.printshop.plans import changed
from testbed.compose.regions import ComposeLab
from testbed.hosts.regions import APPLICATION, EAST, WEST, Region
from testbed.support.answer import DONE, expect

SECONDS = 400
WORLD = "testbed.compose.regions:ComposeLab"


def run(lab: ComposeLab) -> None:
    lab.deploy()
    for claim in (a_backup_is_no_outage, the_empty_standby_finds_gaps_in_its_fence, a_rehearsal_passes_beside_the_closed_fence,
                  workers_stop_with_the_lease, the_lost_region_is_rebuilt, the_old_region_returns_fenced, a_failback_loses_nothing):
        lab.prove(claim)


def a_backup_is_no_outage(lab: ComposeLab) -> None:
    wait_for_backup(lab, EAST, 0)
    lab.wait_for("the standby to list a backup", lambda: foretold_loss(lab) is not None)
    lab.wait_for("the other regions to see the east", lambda: lab.is_seen_up(EAST))
    since = time.time()
    lab.blogs[EAST.name].engine.run("holdfast-agent", "backup", "take", "app", "--config", lab.agent_file(EAST))
    lab.expect_calm(EAST, since)


def the_empty_standby_finds_gaps_in_its_fence(lab: ComposeLab) -> None:
    fence, file = "{addresses: [10.213.0.0/24], ports: [80, 5432]}", lab.directory / "mistaken.yaml"
    for mistake, messages in {
        "{addresses: [172.18.0.0/16], ports: [80]}": ["to any project", "is outside", "ports to [80, 5432]"],
        "{kind: stateless}": ["does not cover the containers"],
    }.items():
        file.write_text(changed(lab.agent_file(WEST).read_text(), fence, mistake))
        done = lab.blogs[WEST.name].engine.attempt("holdfast-agent", "--config", file, "--check")
        output = " ".join((done.stdout + done.stderr).split())
        expect(done.returncode != 0 and all(one in output for one in messages), f"{mistake} is reported: {output}")


def a_rehearsal_passes_beside_the_closed_fence(lab: ComposeLab) -> None:
    """The first one starts by itself."""
    ended = lab.record("execution.ended", since=0)
    expect(ended["outcome"] == "succeeded", f"the rehearsal succeeds: {ended}")
    expect(not running(lab, WEST), "the standby runs nothing afterwards")
    lab.wait_until_movable()


def workers_stop_with_the_lease(lab: ComposeLab) -> None:
    engine = lab.blogs[EAST.name].engine
    lab.order("freeze", APPLICATION).must_be(DONE)
    lab.wan.cut(EAST)
    lab.wait_for("only the database to run", lambda: engine.run("docker", "ps", "--format={{.Names}}").split() == ["blog-db-1"])
    lab.wan.join(EAST)
    lab.wait_for_orders(EAST)
    lab.wait_for("the other regions to see the east", lambda: lab.is_seen_up(EAST))
    lab.order("unfreeze", APPLICATION).must_be(DONE)
    lab.wait_until_movable()


def the_lost_region_is_rebuilt(lab: ComposeLab) -> None:
    asked, loss = time.time(), foretold_loss(lab)
    lab.kill(EAST)
    lab.blogs[EAST.name].engine.kill()
    expect_move(lab, WEST, asked)
    expect_kept(lab, WEST, {one.number for one in lab.writes if one.acknowledged < asked - loss})


def the_old_region_returns_fenced(lab: ComposeLab) -> None:
    blog, since = lab.blogs[EAST.name], time.time()

    def succeeds(service: str, *command: str) -> bool:
        return blog.engine.attempt("docker", "exec", f"blog-{service}-1", *command).returncode == 0

    lab.reboot(EAST)
    lab.wan.join(EAST)
    lab.wait_for("Docker to start the old containers",
                 lambda: succeeds("db", "pg_isready", "-h", "127.0.0.1") and succeeds("web", "psql", "--version"))
    expect(not blog.serves("/"), "the published port is closed")
    expect(not succeeds("web", "psql", "connect_timeout=5", "-c", "SELECT 1"), "a container cannot reach the database")
    lab.revive(EAST)
    policy = ("docker", "inspect", "--format={{.HostConfig.RestartPolicy.Name}}", "blog-web-1", "blog-db-1")
    lab.wait_for("the containers to stay stopped", lambda: not running(lab, EAST) and "always" not in blog.engine.run(*policy))
    expect(not any(one.region is EAST and one.sent > since for one in lab.writes), "the east has acknowledged no write")


def a_failback_loses_nothing(lab: ComposeLab) -> None:
    lab.wait_until_connected()
    lab.wait_until_movable()
    since = time.time()
    lab.order("failback", APPLICATION).must_be(DONE)
    expect_move(lab, EAST, since)
    expect_kept(lab, EAST, {one.number for one in lab.writes if one.region is WEST})
    lab.wait_for("the containers in the west to stop", lambda: not running(lab, WEST))


def expect_move(lab: ComposeLab, target: Region, since: float) -> None:
    committed, _ = lab.recorded("failover.epochCommitted", since)
    lab.wait(f"DNS to point to {target.name}", 300, lambda: lab.names.changed_to(target, since))
    # The preparation is an execution too, which has ended by the commit.
    ended = lab.record("execution.ended", since=committed + 1)
    expect(ended["outcome"] == "succeeded", f"the move succeeds: {ended}")
    wait_for_backup(lab, target, committed)


def wait_for_backup(lab: ComposeLab, region: Region, since: float) -> None:
    """A region takes one as soon as it is activated, which interrupts its clients."""
    lab.wait_for("the first backup", lambda: any(at > since for at in lab.units.said(region.agents[0], "backup succeeded")))
    lab.wait_for_orders(region)


def expect_kept(lab: ComposeLab, region: Region, numbers: set[int]) -> None:
    lost = numbers - set(lab.blogs[region.name].read())
    expect(numbers and not lost, f"{region.name} has all of {len(numbers)} records, but lacks {sorted(lost)}")


def running(lab: ComposeLab, region: Region) -> list[str]:
    return lab.blogs[region.name].engine.run("docker", "ps", "--quiet").split()
