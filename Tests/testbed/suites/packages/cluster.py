"""Sets up six hosts with systemd by the commands that Holdfast names, and loses each; deploy/package.d/test starts this.

    cluster.py DIRECTORY PACKAGES BASE [SCENARIO]    BASE is a tree of debootstrap; SCENARIO is `three` or `one`
"""

import ctypes
import shutil
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from testbed.clients import dns
from testbed.clients.writes import writes
from testbed.clusters.base import SHOP, SHOP_COMMAND, install_shop
from testbed.clusters.systemd import DESK, EAST, INIT_OPTIONS, WEST, WITNESS, SystemdCluster, prepare_copies
from testbed.hosts.host import overlay
from testbed.hosts.network import CLONE_NEWNET
from testbed.hosts.systemd import Machine, SystemdHost
from testbed.services import postgres
from testbed.services.postgres import DebianServer, RPMServer
from testbed.support.answer import DONE, FAILED, expect
from testbed.support.claims import prove, wait_for
from testbed.support.programs import Failure, Program, run

INIT = f"holdfast init acme --application shop --postgres 15/main --dns shop.example.com {INIT_OPTIONS}"
SOFTWARE = ["bind9", "bind9-dnsutils", "iproute2", "nftables", "openssh-server", "postgresql-15", "python3-psycopg2"]
#: In seconds: longer than any lease of these plans, so a fence that is to close has closed.
LEASE = 17


def make_image(work: Path, base: Path, packages: Path, upgrade: Path | None = None) -> None:
    """All hosts begin as copies of it. etcd is only downloaded: the bundles have to install it.

    The packages in `upgrade` are copied to /opt/upgrade, and their dependencies are downloaded too.
    """
    image = SystemdHost(work)
    overlay(base, work / "image", image.root)
    for kind, place in ("proc", "proc"), ("devtmpfs", "dev"):
        run("mount", "-t", kind, kind, image.root / place)
    shutil.copy("/etc/resolv.conf", image.root / "etc")
    shutil.copytree(packages, image.root / "opt/packages")
    image.apt("update")
    image.apt("install", "--no-install-recommends", *SOFTWARE, *(f"/opt/packages/{file.name}" for file in packages.glob("*.deb")))
    image.apt("install", "--download-only", "etcd-server", "etcd-client")
    if upgrade:
        shutil.copytree(upgrade, image.root / "opt/upgrade", ignore=shutil.ignore_patterns("*.rpm", "*.tar.xz"))
        image.apt("install", "--download-only", *(f"/opt/upgrade/{file.name}" for file in upgrade.glob("*.deb")))
    image.run("systemctl", "disable", "named", "postgresql")
    prepare_copies(image)
    image.write("/etc/apt/apt.conf.d/offline", 'Acquire::Retries "0";\nAcquire::http::Timeout "1";\n')
    install_shop(image, SHOP)
    image.write("/etc/systemd/system/shop.service", f"[Service]\nExecStart={SHOP_COMMAND}\n[Install]\nWantedBy=multi-user.target\n")
    run("umount", "--recursive", image.root)


def open_shop(cluster: SystemdCluster, is_rpm: bool) -> None:
    """Before Holdfast: the standby has only its package's defaults."""
    cluster.power_on(["shop"])
    primary: DebianServer | RPMServer
    if is_rpm:
        primary = RPMServer(cluster.home)
        primary.install()
        primary.create()
        RPMServer(cluster.away).install()
    else:
        primary = DebianServer(cluster.home)
        DebianServer(cluster.away).start()
    # A rule and a setting that the standby needs too.
    primary.allow(postgres.SHOP_RULE)
    primary.set(max_connections=150)
    primary.start()
    primary.sql(postgres.SHOP)
    for host in cluster.servers.hosts:
        host.run("systemctl", "enable", "--now", "shop")
    wait_for("writes", lambda: confirmed(cluster.home))


def set_up(cluster: SystemdCluster, options: str = "") -> None:
    began = time.monotonic()
    cluster.desk.type(INIT + options).must_be(DONE)
    commands = 1 + len(cluster.follow_check())
    wait_until_guarded(cluster)
    waits = pauses(cluster.home, began)
    print(f"   {commands} commands, {time.monotonic() - began:.0f} s; writes waited {[round(one, 1) for one in waits]} s", flush=True)


def wait_until_guarded(cluster: SystemdCluster) -> None:
    end = time.monotonic() + 300
    while (answer := cluster.desk.type("holdfast check")).code != DONE:
        expect(time.monotonic() < end, f"the shop is guarded:\n{answer.text}{answer.error}")
        time.sleep(2)


def pauses(host: Machine, since: float) -> list[float]:
    """The duration of each of the shop's write outages."""
    found, last, has_refused = [], since, False
    for one in writes(host):
        if one.answered > since and one.is_taken:
            found += [one.answered - last] if has_refused else []
            last = one.answered
        has_refused = one.answered > since and not one.is_taken
    return found + ([time.monotonic() - last] if has_refused else [])


@contextmanager
def unnoticed(host: Machine) -> Iterator[None]:
    began = time.monotonic()
    yield
    end = time.monotonic() + LEASE
    wait_for("later writes", lambda: writes(host)[-1].answered > end)
    expect(not pauses(host, began), f"no write is refused, but they were for {pauses(host, began)} s")


def stored(host: Machine) -> set[str]:
    return set(DebianServer(host).sql("SELECT id FROM orders", "shop").split())


def confirmed(host: Machine) -> set[str]:
    return {one.name for one in writes(host) if one.is_taken}


def wait_until_serving(host: Machine) -> None:
    began = time.monotonic()
    wait_for(f"writes on {host.address}", lambda: any(one.is_taken and one.answered > began for one in writes(host)[-5:]))
    wait_for("DNS", lambda: dns.ask(DESK, "shop.example.com").addresses == [host.address])


# Three controllers from the start


def a_primary_is_left_alone_until_an_operator_says_so(cluster: SystemdCluster) -> None:
    cluster.desk.type(f"{INIT} --dir trial").must_be(DONE)
    state = "cat /etc/postgresql/15/main/*.conf /var/lib/postgresql/15/main/postgresql.auto.conf; ls /etc/holdfast; nft list ruleset"
    before = cluster.home.type(state).text
    shown = cluster.desk.type(f"ssh root@{EAST[0]} sh < trial/hosts/{EAST[0]}")
    expect(shown.code != DONE and "wal_log_hints" in shown.text and "prepare-postgres" in shown.error, f"it shows its changes: {shown}")
    expect(cluster.home.type(state).text == before, "nothing is changed")
    early = cluster.desk.type(f"ssh root@{WEST[0]} sh < trial/hosts/{WEST[0]}")
    expect(early.code != DONE and "prepare-postgres first" in early.error, f"the standby says what comes first: {early}")
    cluster.desk.type("rm -r trial")


def the_commands_of_check_guard_the_shop(cluster: SystemdCluster) -> None:
    set_up(cluster)
    expect(not cluster.pager.pages, f"no one is paged: {cluster.pager.pages}")
    expect(cluster.host(WITNESS[0]).state("etcd") == "inactive", "the distribution's own etcd does not run")


def bundles_can_be_run_again(cluster: SystemdCluster) -> None:
    with unnoticed(cluster.home):
        for address in EAST + WEST + WITNESS:
            cluster.desk.type(f"ssh root@{address} sh < acme/hosts/{address}").must_be(DONE, "nothing changed")
        cluster.desk.type(f"ssh root@{EAST[0]} sh < acme/hosts/{WEST[0]}").must_be(FAILED, "run its own bundle")


def only_controllers_reach_etcd(cluster: SystemdCluster) -> None:
    asking = "etcdctl --endpoints https://10.3.0.5:7424 --cacert etcd-ca.crt --cert {0}.crt --key {0}.key get --prefix --keys-only /holdfast/"
    host = cluster.host(WEST[1])
    host.type(f"cd /etc/holdfast && {asking.format('etcd')}").must_be(DONE, "leadership")
    expect(host.type(f"cd /etc/holdfast && {asking.format('agent')}").code != DONE, "an agent's certificate is refused")


def hosts_that_pass_the_fence_cannot_write(cluster: SystemdCluster) -> None:
    cluster.home.run("sh", "-ec", "echo 'host shop shop 0.0.0.0/0 trust' >>/etc/postgresql/15/main/pg_hba.conf; systemctl reload postgresql")
    asking = f"psql -h {EAST[0]} -U shop -w shop -c 'SELECT 1'"
    wait_for("the new rule", lambda: cluster.desk.type(asking).code == DONE)
    for address in EAST[1], WEST[0]:
        expect("rejects" in cluster.host(address).type(asking).error, f"{address} is rejected")


def the_shop_moves_and_comes_back_with_all_writes(cluster: SystemdCluster) -> None:
    for move, target in ("switchover", cluster.away), ("failback", cluster.home):
        cluster.desk.type(f"holdfast {move} shop --reason trial").must_be(DONE)
        wait_until_serving(target)
        wait_until_guarded(cluster)
    taken = confirmed(cluster.home) | confirmed(cluster.away)
    expect(taken <= stored(cluster.home), "no write is lost")


def the_loss_of_any_other_host_stops_no_write(cluster: SystemdCluster) -> None:
    for address in [*WITNESS, *WEST, EAST[1]]:
        with unnoticed(cluster.home):
            cluster.host(address).power_off()
        cluster.host(address).boot()
        wait_until_guarded(cluster)


def new_hosts_take_the_place_of_lost_ones_by_their_bundles(cluster: SystemdCluster) -> None:
    with unnoticed(cluster.home):
        for address in WEST:
            cluster.host(address).power_off()
            cluster.host(address).lose_disk()
            cluster.host(address).boot()
        DebianServer(cluster.away).start()
        cluster.away.run("systemctl", "enable", "--now", "shop")
        cluster.desk.type(f"holdfast add-host us-west-2={','.join(WEST)} --renew --dir acme").must_be(DONE)
        cluster.desk.type(f"ssh root@{WEST[1]} sh < acme/hosts/{WEST[1]}").must_be(DONE, "takes the place")
        cluster.desk.type(f"ssh root@{WEST[0]} sh < acme/hosts/{WEST[0]}").must_be(DONE, "follows")
        wait_until_guarded(cluster)


def a_standby_that_is_there_is_kept(cluster: SystemdCluster) -> None:
    """As if it had been made by hand, with another password."""
    cluster.away.run("sh", "-ec", "rm /etc/holdfast/postgres-prepared; sed -i 's/password=/password=old/' /var/lib/postgresql/15/main/*.auto.conf")
    cluster.away.run("systemctl", "restart", "postgresql@15-main")
    again = cluster.desk.type(f"ssh root@{WEST[0]} sh < acme/hosts/{WEST[0]}").must_be(DONE)
    expect("copying" not in again.text, "it is not copied again")
    taken = confirmed(cluster.home)
    wait_for("the standby to follow", lambda: taken <= stored(cluster.away))
    wait_until_guarded(cluster)


def the_loss_of_the_primary_moves_the_shop(cluster: SystemdCluster) -> None:
    began = time.monotonic()
    cluster.home.power_off()
    wait_until_serving(cluster.away)
    print(f"   served again after {time.monotonic() - began:.1f} s", flush=True)
    expect(cluster.pager.pages, "the on-call is paged")


def controllers_keep_backups(cluster: SystemdCluster) -> None:
    host = cluster.host(EAST[1])
    end = time.monotonic() + 400
    while host.type("holdfast control-plane backup verify $(ls /var/lib/holdfast/controller/backups/*.backup | tail -n 1)").code != DONE:
        expect(time.monotonic() < end, "a whole backup is there after five minutes")
        time.sleep(5)


# One controller at first, and PostgreSQL laid out as by RPM packages


def a_single_controller_guards_the_shop(cluster: SystemdCluster) -> None:
    set_up(cluster, " --controllers 1")


def one_command_makes_three_of_it(cluster: SystemdCluster) -> None:
    with unnoticed(cluster.home):
        cluster.desk.type(f"holdfast add-controllers us-east-1={EAST[1]} us-west-2={WEST[1]} --dir acme --reason trial").must_be(DONE)
    wait_until_guarded(cluster)


def the_first_controller_can_be_lost_then(cluster: SystemdCluster) -> None:
    with unnoticed(cluster.home):
        cluster.host(WITNESS[0]).power_off()
    # With one of its two agents missing, the witness has no opinion.
    cluster.desk.type(f"holdfast agents drain {WITNESS[0]} --reason lost").must_be(DONE)
    wait_for("a move", lambda: cluster.desk.type("holdfast switchover shop --reason trial").code == DONE)
    wait_until_serving(cluster.away)


def its_bundle_brings_it_back_as_one_of_three(cluster: SystemdCluster) -> None:
    host = cluster.host(WITNESS[0])
    host.lose_disk()
    host.boot()
    cluster.desk.type(f"ssh root@{host.address} sh < acme/hosts/{host.address}").must_be(DONE, "takes the place")
    cluster.desk.type(f"holdfast agents undrain {host.address} --reason back").must_be(DONE)
    wait_until_guarded(cluster)


def a_fence_can_be_opened_by_hand(cluster: SystemdCluster) -> None:
    """Follows on-call/paged.md for the case that only one controller is left, and no guarantor."""
    with unnoticed(cluster.away):
        for address in EAST[1], WEST[1]:
            cluster.host(address).power_off()
    cluster.home.do("systemctl stop holdfast-agent")
    wait_for("the fence to close", lambda: not writes(cluster.away)[-1].is_taken)
    cluster.away.type("systemctl stop holdfast-agent; systemctl stop 'holdfast-fence-*'; nft delete table inet holdfast_shop").must_be(DONE)
    cluster.away.type("for d in $(ls /sys/class/net); do tc filter del dev $d egress pref 74; done")
    wait_until_serving(cluster.away)
    with unnoticed(cluster.away):
        pass


SCENARIOS: dict[str, list[Callable[[SystemdCluster], None]]] = {
    "three": [
        a_primary_is_left_alone_until_an_operator_says_so, the_commands_of_check_guard_the_shop, bundles_can_be_run_again,
        only_controllers_reach_etcd, hosts_that_pass_the_fence_cannot_write, the_shop_moves_and_comes_back_with_all_writes,
        the_loss_of_any_other_host_stops_no_write, new_hosts_take_the_place_of_lost_ones_by_their_bundles,
        a_standby_that_is_there_is_kept, the_loss_of_the_primary_moves_the_shop, controllers_keep_backups],
    "one": [a_single_controller_guards_the_shop, one_command_makes_three_of_it, the_first_controller_can_be_lost_then,
            its_bundle_brings_it_back_as_one_of_three, a_fence_can_be_opened_by_hand],
}


def run_scenario(cluster: SystemdCluster, scenario: str) -> None:
    try:
        open_shop(cluster, is_rpm=scenario == "one")
        prove(cluster, SCENARIOS[scenario])
    except Failure:
        for host in cluster.hosts:
            if host.is_running:
                print(f"== {host.address}\n{host.type('journalctl --no-pager -n 15 -u holdfast-*').text}", file=sys.stderr)
        raise
    finally:
        cluster.close()


def main() -> int:
    work, packages, base = map(Path, sys.argv[1:4])
    # What systemd-nspawn keeps there is gone with this process.
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    try:
        make_image(work, base, packages)
        for name in sys.argv[4:] or SCENARIOS:
            expect(ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0, "this process gets a network of its own")
            run_scenario(SystemdCluster(work, base, name), name)
        return 0
    except Failure as failure:
        print(f"deploy/package.d/test: {failure}", file=sys.stderr)
        return 1
    finally:
        Program.end_all()


if __name__ == "__main__":
    sys.exit(main())
