"""What must hold between two Patroni clusters. Every claim begins and ends with a ready cluster."""

import re
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from testbed.clusters.base import side_by_side
from testbed.hosts.namespace import NamespaceHost
from testbed.suites.patroni.guarded import STORAGE, Guarded
from testbed.suites.patroni.production import DATA, Order, Region
from testbed.support.answer import DONE, REFUSED, expect

WEB: str = "--web 8080/ --needs-database"
BACKUPS: str = f"--repository {STORAGE} --allow-local"


def starts(world: Guarded) -> list[str]:
    return [world.sql(host, "SELECT pg_postmaster_start_time()") for host in world.servers]


def note(world: Guarded, text: str) -> None:
    world.diary.note(text)
    print(f"             {text}", flush=True)


def expect_adopted(world: Guarded, before: list[str], began: float) -> None:
    world.settle()
    expect(starts(world) == before, "no server was restarted")
    expect(not world.missing(world.east, 0), "nothing was lost")
    members: list[str] = [member["name"] for region in world.status["regions"] for member in region.get("members", [])]
    expect(sorted(members) == [host.label for host in world.servers], f"status shows the members: {members}")
    note(world, f"writes paused for {world.longest_pause(began):.1f} s")


def two_commands_adopt_the_clusters(world: Guarded, options: str = BACKUPS) -> None:
    before, began = starts(world), time.monotonic()
    world.init(options).must_be(DONE, "5432, 6432", *(host.label for host in world.servers))
    world.holdfast("deploy").must_be(DONE, "is guarded")
    expect_adopted(world, before, began)
    world.holdfast("deploy").must_be(DONE, "is guarded")


def an_application_is_watched_and_then_guarded(world: Guarded) -> None:
    before, began = starts(world), time.monotonic()
    world.init(f"--watch-only {WEB}").must_be(DONE)
    world.holdfast("deploy").must_be(DONE, "is watched")
    expect(world.sql(world.leader(world.east), "SELECT to_regrole('holdfast')") == "", "watching changes nothing")
    world.holdfast("remove-application shop --reason guard").must_be(DONE)
    world.holdfast(f"add-application shop --patroni {WEB} --active {world.east.name} --reason guard").must_be(DONE)
    expect_adopted(world, before, began)


def the_failover_drill_passes(world: Guarded) -> None:
    began: float = time.monotonic()
    world.holdfast("drill run shop failover").must_be(DONE)
    world.served(world.other(world.active))
    world.wait("the drill's return", lambda: world.status["activeRegion"] == world.active.name)
    world.settle()
    expect(not world.missing(world.active, began), "the drill loses nothing")
    world.wait("the drill's result", lambda: "passed" in world.holdfast("drill list", False).text)


def patroni_repairs_its_own_region(world: Guarded) -> None:
    region, epoch = world.active, world.status["epoch"]

    def restart() -> None:
        expect(world.ask(world.leader(region), "restart", {}), "Patroni restarts its leader")

    def crash() -> None:
        world.leader(region).do(f"kill -9 $(head -n 1 {DATA}/postmaster.pid)")

    def host_loss() -> None:
        lost: NamespaceHost = world.leader(region)
        lost.power_off()
        world.served(region)
        world.boot([lost])

    def store_loss() -> None:
        region.first.do("systemctl stop etcd")
        # Longer than Patroni's ttl.
        end: float = time.monotonic() + 45
        world.wait("orders without etcd", lambda: world.orders(end))
        region.first.do("systemctl start etcd")

    def switchover() -> None:
        world.switch_over(region)

    for event in switchover, restart, crash, host_loss, store_loss:
        began: float = time.monotonic()
        event()
        world.settle()
        expect(world.status["epoch"] == epoch, f"a {event.__name__} moves nothing")
        note(world, f"{event.__name__}: writes paused for {world.longest_pause(began):.1f} s")


def a_replica_takes_over_from_a_leader_without_an_agent(world: Guarded) -> None:
    leader, replica, epoch = world.leader(world.active), world.replica(world.active), world.status["epoch"]
    began: float = time.monotonic()
    leader.do("kill -9 $(cat /run/holdfast-agent.pid)")
    world.wait("a switchover", lambda: world.ask(replica, "primary"))
    world.served(world.active)
    leader.do("systemctl start holdfast-agent")
    world.settle()
    expect(world.status["epoch"] == epoch and not world.missing(world.active, began), "the application stays, and loses nothing")
    note(world, f"writes paused for {world.longest_pause(began):.1f} s")


def round_trips_lose_nothing(world: Guarded, trips: int) -> None:
    pauses: list[float] = [world.move() for _ in range(2 * trips)]
    # Patroni 4 keeps a slot for each member on the replicas too, and advances it.
    end: str = world.sql(world.leader(world.active), "SELECT pg_current_wal_lsn()")
    behind: str = f"SELECT slot_name FROM pg_replication_slots WHERE restart_lsn < '{end}'"
    for host in world.servers:
        world.wait(f"all slots on {host.label} to advance", lambda host=host: not world.sql(host, behind))
    note(world, f"writes paused for {min(pauses):.1f} to {max(pauses):.1f} s")


def a_stalled_target_is_refused_before_writes_stop(world: Guarded) -> None:
    target: NamespaceHost = world.leader(world.other(world.active))
    receiver: str = world.sql(target, "SELECT pid FROM pg_stat_wal_receiver")
    epoch: Any = world.status["epoch"]
    target.do(f"kill -STOP {receiver}")
    answer = world.holdfast("switchover shop --reason stalled")
    target.do(f"kill -CONT {receiver}")
    expect(answer.code != DONE and world.status["epoch"] == epoch, f"the move is refused: {answer.text}{answer.error}")
    world.settle()


def a_role_that_is_changed_by_hand_is_noticed(world: Guarded) -> None:
    """A request that was delayed in flight has the same effect."""
    active, standby, epoch = world.active, world.other(world.active), world.status["epoch"]
    began: float = time.monotonic()

    def change(region: Region, source: Any) -> None:
        expect(world.ask(world.leader(region), "config", {"standby_cluster": source}, "PATCH"), "Patroni takes the change")
        world.wait("holdfast ready to fail", lambda: world.holdfast("ready", False).code != DONE)

    change(standby, None)
    world.wait("the advice to rejoin", lambda: world.advice() not in (True, None))
    world.rejoin()
    world.settle()
    expect(not world.orders(began, standby), "a cluster that is promoted by hand takes no orders")
    change(active, {"host": world.leader(standby).address, "port": 5432})
    world.wait("a page", lambda: "takes no writes" in world.holdfast("incidents", False).text)
    world.wait("the demotion", lambda: any(world.ask(host, "standby-leader") for host in world.members(active)))
    world.leader(active).do("holdfast-agent database promote main")
    world.settle()
    expect(world.status["epoch"] == epoch and not world.missing(active, began), "the application stays, and loses nothing")


def backups_follow_the_leader_and_can_be_restored(world: Guarded) -> None:
    region: Region = world.active
    world.switch_over(region)
    world.settle()
    world.sql(world.leader(region), "SET ROLE shop; CREATE TABLE prices AS SELECT 7 AS price", "shop")
    world.holdfast("backup").must_be(DONE, "main: took")
    world.holdfast("drill").must_be(DONE)
    world.sql(world.leader(region), "DROP TABLE prices", "shop")
    began: float = time.monotonic()
    world.holdfast("restore --to latest --table prices").must_be(DONE, "only the table prices")
    expect(world.sql(world.leader(region), "TABLE prices", "shop") == "7" and not world.missing(region, began), "only the table is restored")
    world.holdfast("undo").must_be(DONE)
    world.holdfast("restore --to latest").must_be(DONE, "restores:")
    world.settle()
    for host in world.servers:
        world.wait(f"the restored table on {host.label}", lambda host=host: world.sql(host, "SELECT to_regclass('prices')", "shop"))
    # The former leader's pooler had sessions in the database that was replaced.
    began = time.monotonic()
    world.switch_over(region)
    world.served(region)
    expect(not world.missing(region, began), "orders go to the restored database after an election")
    world.settle()
    world.holdfast("undo").must_be(DONE)
    expect(not world.sql(world.leader(region), "SELECT to_regclass('prices')", "shop"), "the restore is undone")
    world.settle()


@dataclass(frozen=True)
class Disaster:
    is_partition: bool = False
    #: Of the old region's timeline to the new one's, at the rejoin.
    timeline: str = "lower"
    #: What else happens to the standby cluster; or "dead servers": the hosts live, but no member starts.
    trouble: str = "none"


DISASTERS: list[Disaster] = [
    Disaster(), Disaster(True, "equal", "dead replica"), Disaster(True, "higher"), Disaster(False, "lower", "lost leader"),
    Disaster(False, "lower", "dead servers")]

BREAKING: str = f"echo \"shared_preload_libraries = 'gone'\" >>{DATA}/postgresql.auto.conf; kill -9 $(head -n 1 {DATA}/postmaster.pid)"


def lose_the_region(world: Guarded, disaster: Disaster) -> None:
    old, new = world.active, world.other(world.active)
    leader, replica = world.leader(new), world.replica(new)
    if disaster.trouble == "dead replica":
        replica.do("systemctl stop patroni")
    began: float = time.monotonic()
    if disaster.is_partition:
        old.cut("drop")
    elif disaster.trouble == "dead servers":
        for host in world.replica(old), world.leader(old):
            host.do(BREAKING)
    else:
        side_by_side(NamespaceHost.power_off, old.hosts)
    if disaster.trouble == "lost leader":
        world.wait("the new epoch", lambda: world.status["activeRegion"] == new.name)
        leader.power_off()
    first: Order = world.served(new)
    world.active = new
    lost: list[Order] = world.missing(new, began - 60)
    announced: float = announced_loss(world)
    span: float = lost[-1].taken - lost[0].taken if lost else 0
    expect(span <= announced, f"{span:.2f} s of orders are lost, and {announced} s were announced")
    if disaster.trouble == "lost leader":
        world.boot([leader])
    replica.do("systemctl start patroni")
    if disaster.is_partition:
        old.join()
    elif disaster.trouble == "dead servers":
        for host in world.members(old):
            host.do(f"sed -i /gone/d {DATA}/postgresql.auto.conf")
    else:
        world.boot(old.hosts)
    arrange_timelines(world, old, disaster.timeline)
    world.wait("the old region's reports", world.advice)
    for command in "failover", "switchover", "failback":
        world.holdfast(f"{command} shop --reason early").must_be(REFUSED)
    unsaved: set[str] = {order.id for order in lost} - set(world.rejoin())
    expect(not unsaved, f"the rejoin saves every lost order: {sorted(unsaved)[:3]}")
    world.settle()
    world.move("failback")
    expect(not world.missing(old, first.asked), "the failback keeps all orders of the other region")
    note(world, f"{disaster}: served after {first.taken - began:.1f} s; {len(lost)} orders lost and saved")


def announced_loss(world: Guarded) -> float:
    """In seconds, of the latest failover."""
    said: str = re.findall(r"moves to \S+ and loses at most ([^(]+) of writes", world.holdfast("journal tail -n 300", False).text)[-1]
    return sum(float(number) * {"m": 60, "s": 1, "ms": 0.001}[unit] for number, unit in re.findall(r"([\d.]+)(ms|m|s)", said))


def arrange_timelines(world: Guarded, old: Region, relation: str) -> None:
    """Patroni's own switchovers begin new timelines, behind the closed fence."""
    world.wait("the old region's members", lambda: all(world.ask(host, "health") for host in world.members(old)))
    while relation != "lower" and world.timeline(old) < world.timeline(world.active) + (relation == "higher"):
        world.switch_over(old)


def lost_regions_rejoin_and_take_over_again(world: Guarded, rounds: int) -> None:
    world.allow_repeated_failovers()
    world.holdfast("plan apply acme/shop.yaml --reason rounds").must_be(DONE)
    world.settle()
    for number in range(rounds):
        lose_the_region(world, DISASTERS[number % len(DISASTERS)])


def all_claims(rounds: int) -> dict[str, Callable[[Guarded], None]]:
    return {
        "drill": the_failover_drill_passes, "local": patroni_repairs_its_own_region,
        "agent": a_replica_takes_over_from_a_leader_without_an_agent, "stalled": a_stalled_target_is_refused_before_writes_stop,
        "edits": a_role_that_is_changed_by_hand_is_noticed, "trips": lambda world: round_trips_lose_nothing(world, rounds),
        "disasters": lambda world: lost_regions_rejoin_and_take_over_again(world, rounds),
        "backups": backups_follow_the_leader_and_can_be_restored}
