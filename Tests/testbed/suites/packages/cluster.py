"""Sets up six hosts with systemd by the commands that Holdfast names, and loses each; deploy/package.d/test starts this.

    cluster.py DIRECTORY PACKAGES BASE [STORY]    BASE is a tree of debootstrap; STORY is `three` or `one`
"""

import ctypes
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from testbed.clients import dns
from testbed.clusters.systemd import DESK, EAST, ROUTER, WEST, WITNESS, Company, Machine, Pager, build_network, make_image
from testbed.hosts.systemd import wait_for
from testbed.support.answer import DONE, FAILED, NO_LEADER, expect
from testbed.support.programs import Failure, Program, run

INIT = (f"holdfast init acme --application shop --active us-east-1={','.join(EAST)} --standby us-west-2={','.join(WEST)} "
        f"--witness eu-west-1={','.join(WITNESS)} --postgres 15/main --dns shop.example.com --dns-server {DESK} --dns-key dns.key "
        f"--alerts http://{ROUTER}:9000/")
#: In seconds: longer than any lease of these plans, so a fence that is to close has closed.
LEASE = 17
CLONE_NEWNET = 0x40000000


def set_up(company: Company, options: str = "") -> None:
    began = time.monotonic()
    company.desk.type(INIT + options).must_be(DONE)
    commands = 1 + len(follow_check(company))
    wait_until_guarded(company)
    waits = pauses(company.east, began)
    print(f"   {commands} commands, {time.monotonic() - began:.0f} s; orders waited {[round(one, 1) for one in waits]} s", flush=True)


def follow_check(company: Company) -> list[str]:
    """Types what `holdfast check` names, and nothing else, until every step is done. Returns those commands."""
    began = time.monotonic()
    typed: list[str] = []
    while True:
        view = company.desk.type("holdfast check --output json").view
        if all(step["isDone"] for step in view["steps"]):
            return typed
        if view["obstacles"]:
            expect(time.monotonic() - began < 600, f"the obstacles go away: {view['obstacles']}")
            continue
        expect(view["next"] not in typed, f"a step is done when its command has succeeded: {view['next']}")
        typed.append(view["next"])
        # The controllers may still be electing their leader; then nothing was done.
        end = time.monotonic() + 60
        while (answer := company.desk.type(view["next"])).code == NO_LEADER and time.monotonic() < end:
            time.sleep(1)
        answer.must_be(DONE)


def wait_until_guarded(company: Company) -> None:
    end = time.monotonic() + 300
    while (answer := company.desk.type("holdfast check")).code != DONE:
        expect(time.monotonic() < end, f"the shop is guarded:\n{answer.text}{answer.error}")
        time.sleep(2)


def pauses(host: Machine, since: float) -> list[float]:
    """How long its shop took no order, each time that it refused one."""
    found, last, has_refused = [], since, False
    for _, answered, is_taken in host.orders():
        if answered > since and is_taken:
            found += [answered - last] if has_refused else []
            last = answered
        has_refused = answered > since and not is_taken
    return found + ([time.monotonic() - last] if has_refused else [])


@contextmanager
def unnoticed(host: Machine) -> Iterator[None]:
    began = time.monotonic()
    yield
    end = time.monotonic() + LEASE
    wait_for("later orders", lambda: host.orders()[-1][1] > end)
    expect(not pauses(host, began), f"no order is refused, but they were for {pauses(host, began)} s")


def stored(host: Machine) -> set[str]:
    return set(host.run("runuser", "-u", "postgres", "--", "psql", "-XAt", "shop", "-c", "SELECT id FROM orders").split())


def wait_until_serving(host: Machine) -> None:
    began = time.monotonic()
    wait_for(f"orders on {host.address}", lambda: any(is_taken and answered > began for _, answered, is_taken in host.orders()[-5:]))
    wait_for("DNS", lambda: dns.ask(DESK, "shop.example.com").addresses == [host.address])


def boot(host: Machine) -> None:
    host.power_on()
    host.plug_in()


# Three controllers from the first minute


def a_primary_is_left_alone_until_a_person_says_so(company: Company) -> None:
    company.desk.type(f"{INIT} --dir trial").must_be(DONE)
    state = "cat /etc/postgresql/15/main/*.conf /var/lib/postgresql/15/main/postgresql.auto.conf; ls /etc/holdfast; nft list ruleset"
    before = company.east.type(state).text
    shown = company.desk.type(f"ssh root@{EAST[0]} sh < trial/hosts/{EAST[0]}")
    expect(shown.code != DONE and "wal_log_hints" in shown.text and "prepare-postgres" in shown.error, f"it shows its changes: {shown}")
    expect(company.east.type(state).text == before, "nothing is changed")
    early = company.desk.type(f"ssh root@{WEST[0]} sh < trial/hosts/{WEST[0]}")
    expect(early.code != DONE and "prepare-postgres first" in early.error, f"the standby says what comes first: {early}")
    company.desk.type("rm -r trial")


def the_commands_of_check_guard_the_shop(company: Company) -> None:
    set_up(company)
    expect(not Pager.titles, f"no one is paged: {Pager.titles}")
    expect(company.hosts[WITNESS[0]].state("etcd") == "inactive", "the distribution's own etcd does not run")


def bundles_can_be_run_again(company: Company) -> None:
    with unnoticed(company.east):
        for address in EAST + WEST + WITNESS:
            company.desk.type(f"ssh root@{address} sh < acme/hosts/{address}").must_be(DONE, "nothing changed")
        company.desk.type(f"ssh root@{EAST[0]} sh < acme/hosts/{WEST[0]}").must_be(FAILED, "run its own bundle")


def only_controllers_reach_etcd(company: Company) -> None:
    asking = "etcdctl --endpoints https://10.3.0.5:7424 --cacert etcd-ca.crt --cert {0}.crt --key {0}.key get --prefix --keys-only /holdfast/"
    host = company.hosts[WEST[1]]
    host.type(f"cd /etc/holdfast && {asking.format('etcd')}").must_be(DONE, "leadership")
    expect(host.type(f"cd /etc/holdfast && {asking.format('agent')}").code != DONE, "an agent's certificate is refused")


def hosts_that_pass_the_fence_cannot_write(company: Company) -> None:
    company.east.run("sh", "-ec", "echo 'host shop shop 0.0.0.0/0 trust' >>/etc/postgresql/15/main/pg_hba.conf; systemctl reload postgresql")
    asking = f"psql -h {EAST[0]} -U shop -w shop -c 'SELECT 1'"
    wait_for("the new rule", lambda: company.desk.type(asking).code == DONE)
    for address in EAST[1], WEST[0]:
        expect("rejects" in company.hosts[address].type(asking).error, f"{address} is rejected")


def the_shop_moves_and_comes_back_with_all_orders(company: Company) -> None:
    for order, target in ("switchover", company.west), ("failback", company.east):
        company.desk.type(f"holdfast {order} shop --reason trial").must_be(DONE)
        wait_until_serving(target)
        wait_until_guarded(company)
    taken = {name for host in (company.east, company.west) for name, _, is_taken in host.orders() if is_taken}
    expect(taken <= stored(company.east), "no order is lost")


def the_loss_of_any_other_host_stops_no_order(company: Company) -> None:
    for address in [*WITNESS, *WEST, EAST[1]]:
        with unnoticed(company.east):
            company.hosts[address].power_off()
        boot(company.hosts[address])
        wait_until_guarded(company)


def new_hosts_take_the_place_of_lost_ones_by_their_bundles(company: Company) -> None:
    with unnoticed(company.east):
        for address in WEST:
            company.hosts[address].power_off()
            company.hosts[address].lose_disk()
            boot(company.hosts[address])
        company.west.run("systemctl", "enable", "--now", "postgresql", "postgresql@15-main", "shop")
        company.desk.type(f"holdfast add-host us-west-2={','.join(WEST)} --renew --dir acme").must_be(DONE)
        company.desk.type(f"ssh root@{WEST[1]} sh < acme/hosts/{WEST[1]}").must_be(DONE, "takes the place")
        company.desk.type(f"ssh root@{WEST[0]} sh < acme/hosts/{WEST[0]}").must_be(DONE, "follows")
        wait_until_guarded(company)


def a_standby_that_is_there_is_kept(company: Company) -> None:
    """As if it had been made by hand, with another password."""
    company.west.run("sh", "-ec", "rm /etc/holdfast/postgres-prepared; sed -i 's/password=/password=old/' /var/lib/postgresql/15/main/*.auto.conf")
    company.west.run("systemctl", "restart", "postgresql@15-main")
    again = company.desk.type(f"ssh root@{WEST[0]} sh < acme/hosts/{WEST[0]}").must_be(DONE)
    expect("copying" not in again.text, "it is not copied again")
    taken = {name for name, _, is_taken in company.east.orders() if is_taken}
    wait_for("the standby to follow", lambda: taken <= stored(company.west))
    wait_until_guarded(company)


def the_loss_of_the_primary_moves_the_shop(company: Company) -> None:
    began = time.monotonic()
    company.east.power_off()
    wait_until_serving(company.west)
    print(f"   served again after {time.monotonic() - began:.1f} s", flush=True)
    expect(Pager.titles, "a person is paged")


def controllers_keep_backups(company: Company) -> None:
    host = company.hosts[EAST[1]]
    end = time.monotonic() + 400
    while host.type("holdfast backup verify $(ls /var/lib/holdfast/controller/backups/*.backup | tail -n 1)").code != DONE:
        expect(time.monotonic() < end, "a whole backup is there after five minutes")
        time.sleep(5)


# One controller at first, and PostgreSQL laid out as by RPM packages


def a_single_controller_guards_the_shop(company: Company) -> None:
    set_up(company, " --controllers 1")


def one_command_makes_three_of_it(company: Company) -> None:
    with unnoticed(company.east):
        company.desk.type(f"holdfast add-controllers us-east-1={EAST[1]} us-west-2={WEST[1]} --dir acme --reason trial").must_be(DONE)
    wait_until_guarded(company)


def the_first_controller_can_be_lost_then(company: Company) -> None:
    with unnoticed(company.east):
        company.hosts[WITNESS[0]].power_off()
    # With one of its two agents missing, the witness has no opinion.
    company.desk.type(f"holdfast agents drain {WITNESS[0]} --reason lost").must_be(DONE)
    wait_for("a move", lambda: company.desk.type("holdfast switchover shop --reason trial").code == DONE)
    wait_until_serving(company.west)


def its_bundle_brings_it_back_as_one_of_three(company: Company) -> None:
    host = company.hosts[WITNESS[0]]
    host.lose_disk()
    boot(host)
    company.desk.type(f"ssh root@{host.address} sh < acme/hosts/{host.address}").must_be(DONE, "takes the place")
    company.desk.type(f"holdfast agents undrain {host.address} --reason back").must_be(DONE)
    wait_until_guarded(company)


def a_fence_can_be_opened_by_hand(company: Company) -> None:
    """As paged.md has it, when only one controller is left."""
    for address in EAST[1], WEST[1]:
        company.hosts[address].power_off()
    wait_for("the fence to close", lambda: not company.west.orders()[-1][2])
    company.west.type("systemctl stop holdfast-agent; systemctl stop 'holdfast-fence-*'; nft delete table inet holdfast_shop").must_be(DONE)
    wait_until_serving(company.west)
    with unnoticed(company.west):
        pass


STORIES: dict[str, list[Callable[[Company], None]]] = {
    "three": [
        a_primary_is_left_alone_until_a_person_says_so, the_commands_of_check_guard_the_shop, bundles_can_be_run_again,
        only_controllers_reach_etcd, hosts_that_pass_the_fence_cannot_write, the_shop_moves_and_comes_back_with_all_orders,
        the_loss_of_any_other_host_stops_no_order, new_hosts_take_the_place_of_lost_ones_by_their_bundles,
        a_standby_that_is_there_is_kept, the_loss_of_the_primary_moves_the_shop, controllers_keep_backups],
    "one": [a_single_controller_guards_the_shop, one_command_makes_three_of_it, the_first_controller_can_be_lost_then,
            its_bundle_brings_it_back_as_one_of_three, a_fence_can_be_opened_by_hand],
}


def live(company: Company, story: str) -> None:
    Pager.titles.clear()
    try:
        company.open(is_rpm=story == "one")
        for claim in STORIES[story]:
            began = time.monotonic()
            claim(company)
            print(f"ok {time.monotonic() - began:6.1f} s  {claim.__name__.replace('_', ' ')}", flush=True)
    except Failure:
        for host in company.hosts.values():
            if host.first and host.machine.is_running:
                print(f"== {host.address}\n{host.type('journalctl --no-pager -n 15 -u holdfast-*').text}", file=sys.stderr)
        raise
    finally:
        company.close()


def main() -> int:
    work, packages, base = map(Path, sys.argv[1:4])
    # What systemd-nspawn keeps there is gone with this process.
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    try:
        make_image(work, base, packages)
        expect(ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0, "this process gets a network of its own")
        build_network()
        for name in sys.argv[4:] or STORIES:
            live(Company(work, base, name), name)
        return 0
    except Failure as failure:
        print(f"deploy/package.d/test: {failure}", file=sys.stderr)
        return 1
    finally:
        Program.end_all()


if __name__ == "__main__":
    sys.exit(main())
