"""One scenario of deploy/dev/suite operations. Commands come from the guide wherever it shows them.

    procedures.py BINARIES WORK LOGS SCENARIO
"""

import re
import shutil
import sys
import time
from collections.abc import Callable
from pathlib import Path

from testbed.clients.writes import writes
from testbed.hosts.systemd import Machine
from testbed.paths import DEPLOY
from testbed.services.postgres import DebianServer
from testbed.suites.applications.cluster import SERVICES, make_image, wait_for
from testbed.suites.operations import backups, dumps, tutorials
from testbed.suites.operations.cluster import NEXT_VERSION, ShopCluster, guide
from testbed.suites.packages.cluster import pauses, unnoticed, wait_until_serving
from testbed.support.answer import DONE, FAILED, REFUSED, expect
from testbed.support.claims import prove
from testbed.support.programs import Failure, Program, run


def three_controllers_guard_the_shop(cluster: ShopCluster) -> None:
    cluster.set_up("")


def one_controller_guards_the_shop(cluster: ShopCluster) -> None:
    cluster.set_up("--controllers 1")


def a_second_application_is_added(cluster: ShopCluster) -> None:
    server = DebianServer(cluster.home, "second", 5433)
    server.create()
    server.start()
    cluster.desk.do("holdfast add-application blog --active us-east-1 --postgres 15/second --writes 5433 --dns blog.example.com "
                    f"{SERVICES} --reason trial")
    cluster.replace_detection("/root/acme/blog.yaml")
    cluster.desk.do("holdfast plan apply acme/blog.yaml --reason 'a slow machine'")


def both_applications_are_ready(cluster: ShopCluster) -> None:
    wait_for("holdfast ready", lambda: cluster.desk.type("holdfast ready").code == DONE)


def all_passwords_are_rotated(cluster: ShopCluster) -> None:
    def passwords() -> set[str]:
        texts = (host.type("cat acme/hosts/* acme/agents/* /etc/holdfast/*.dsn", is_noted=False).text for host in cluster.hosts)
        return set(re.findall("password=([0-9a-f]{32})", "".join(texts)))

    before = passwords()
    with cluster.uninterrupted():
        cluster.desk.do(guide("Rotate a secret")[0])
    expect(len(passwords()) == 4 and not passwords() & before, "each application has two new passwords, and no old one is left")


def the_shop_switches_over(cluster: ShopCluster) -> None:
    cluster.move("switchover")


# Maintenance


def a_long_deployment_moves_nothing(cluster: ShopCluster) -> None:
    pause, resume = guide("Maintenance")
    cluster.desk.do(pause)
    cluster.home.do("systemctl stop shop")
    wait_for("the region to count as failed", lambda: verdict(cluster) == "failed")
    cluster.servers.sql(cluster.home, "ALTER TABLE orders ADD COLUMN coupon text", "shop")
    cluster.home.do("systemctl start shop")
    wait_for("the region to recover", lambda: verdict(cluster) == "healthy")
    with cluster.uninterrupted():
        cluster.desk.do(resume)
        cluster.wait_until_ready()


def verdict(cluster: ShopCluster) -> str:
    regions = cluster.desk.type("holdfast status --output json", is_noted=False).view["applications"][0]["regions"]
    return next(str(one.get("verdict")) for one in regions if one["region"] == cluster.active.site.name)


def restarting_postgresql_moves_nothing(cluster: ShopCluster) -> None:
    pause, resume = guide("Maintenance")
    with cluster.uninterrupted():
        cluster.desk.do(pause)
        cluster.away.do(f"systemctl restart {cluster.servers.unit}")
    cluster.home.do(f"systemctl restart {cluster.servers.unit}")
    cluster.wait_for_write()
    cluster.desk.do(resume)
    cluster.wait_until_ready()


def rebooting_other_hosts_refuses_no_write(cluster: ShopCluster) -> None:
    with cluster.uninterrupted():
        for host in cluster.witness.first, cluster.away, cluster.east.hosts[1]:
            cluster.reboot(host)
            cluster.wait_until_ready()


def the_active_host_is_rebooted_between_two_moves(cluster: ShopCluster) -> None:
    cluster.move("switchover")
    with cluster.uninterrupted():
        cluster.reboot(cluster.home)
        cluster.wait_until_ready()
    cluster.move("failback")


def postgresql_is_upgraded_to_the_next_major_version(cluster: ShopCluster) -> None:
    for host in cluster.serving:
        install_next_version(host)
    began = time.monotonic()
    *upgrade, resume = guide("Upgrade PostgreSQL to a new major version")
    cluster.follow(upgrade)
    wait_for("the region to recover", lambda: verdict(cluster) == "healthy")
    cluster.desk.do(resume)
    cluster.wait_until_ready()
    for host in cluster.serving:
        expect(cluster.servers.sql(host, "SHOW server_version").startswith("16."), f"{host.address} runs PostgreSQL 16")
    cluster.home.do("holdfast-agent fence status shop")
    print(f"   writes waited {[round(one, 1) for one in pauses(cluster.home, began)]} s", flush=True)


def install_next_version(host: Machine) -> None:
    """As Debian's package would. conda-forge's build knows the directory that it was installed in."""
    shutil.copytree(NEXT_VERSION, host.file("/usr/lib/postgresql/16"), symlinks=True)
    prefix = NEXT_VERSION.resolve()
    host.do(f"mkdir -p {prefix.parent} && ln -s /usr/lib/postgresql/16 {prefix}")
    host.append("/etc/postgresql-common/createcluster.conf", "unix_socket_directories = '/var/run/postgresql'\n")


# Addresses


def the_standby_changes_its_address(cluster: ShopCluster) -> None:
    command, = guide("Change a host's address")
    with cluster.uninterrupted():
        cluster.desk.type("holdfast change-address 10.2.0.5 10.2.0.6 --reason typo").must_be(REFUSED, "is set up as 10.2.0.6")
        cluster.away.do("ip address add 10.2.0.9/24 dev eth0")
        cluster.desk.type(command).must_be(FAILED, "still has the address")
        cluster.readdress(cluster.away, 9)
        cluster.desk.do(command)
        cluster.wait_until_ready()
    rules = cluster.home.do(f"nft list chain inet holdfast_shop to_server; cat {cluster.servers.etc}/pg_hba.conf")
    expect("10.2.0.5" not in rules, "the old address no longer passes the fence")
    expect("rejects" in cluster.away.type(f"psql -h {cluster.home.address} -U shop -w shop -c ''").error, "the new one cannot write")


def change_address(cluster: ShopCluster, host: Machine, number: int) -> None:
    old = host.address
    cluster.readdress(host, number)
    cluster.desk.do(f"holdfast change-address {old} {host.address} --reason renumbering")


def one_of_three_controllers_changes_its_address(cluster: ShopCluster) -> None:
    with cluster.uninterrupted():
        change_address(cluster, cluster.west.hosts[1], 60)
        cluster.wait_until_ready()


def the_only_controller_and_the_primary_change_their_addresses(cluster: ShopCluster) -> None:
    pause, resume = guide("Maintenance")
    with cluster.uninterrupted():
        cluster.desk.do(pause)
        for host in cluster.witness.first, cluster.home:
            change_address(cluster, host, 50)
        expect(cluster.desk.type("holdfast status --output json").view["applications"][0].get("failOpen"), "the operator's pause continues")
        wait_until_serving(cluster.home)
        wait_for("the region to recover", lambda: verdict(cluster) == "healthy")
        cluster.desk.do(resume)
        cluster.wait_until_ready()


def bundles_bring_back_replaced_hosts(cluster: ShopCluster) -> None:
    def secrets(host: Machine) -> str:
        return host.type("cd /etc/holdfast; for file in *.dsn dns.key links.secret; do stat -c '%n %a %U' $file && cat $file; done").text

    with cluster.uninterrupted():
        for host in cluster.west.hosts:
            before = secrets(host)
            cluster.replace(host)
            expect(secrets(host) == before, f"{host.address} has its secrets again")
        cluster.desk.type(f"ssh root@{cluster.home.address} sh < acme/hosts/{cluster.home.address}").must_be(DONE, "nothing changed")
        cluster.wait_until_ready()


# Secrets


def passwords_and_the_dns_key_are_rotated(cluster: ShopCluster) -> None:
    logins = {host: host.read(f"/etc/holdfast/{file}").strip()
              for host, file in ((cluster.east.hosts[1], "database.dsn"), (cluster.away, "database-source.dsn"))}
    old = re.findall(r'(?:password=|secret ")([^\s"]+)', " ".join([*logins.values(), cluster.desk.read("/root/dns.key")]))
    with cluster.uninterrupted():
        passwords, key = guide("Rotate a secret")
        cluster.desk.do(passwords)
        cluster.desk.write("/root/new.key", cluster.names.make_key())
        cluster.desk.do("systemctl kill --signal HUP named")
        cluster.desk.do(key)
        cluster.wait_until_ready()
    for host, login in logins.items():
        expect("authentication failed" in host.type(f"psql -w '{login}' -c ''").error, "the old password is refused")
    for host in cluster.hosts:
        found = host.type(f"grep -rlsF -f - acme /etc/holdfast {cluster.servers.data}/postgresql.auto.conf", "\n".join(old)).text
        expect(not found, f"no old secret is left on {host.address}: {found}")


def a_secret_that_needs_restarts_is_rotated(cluster: ShopCluster) -> None:
    controllers = [host for host in cluster.agents if host.file("/etc/holdfast/controller.yaml").exists()]
    for host in controllers:
        host.do("install -m 600 -o holdfast /dev/stdin /etc/holdfast/links.secret", "a" * 64)
        host.append("/etc/holdfast/controller.yaml", 'links: {url: "https://shop.example.com", secret_file: /etc/holdfast/links.secret}\n')
    before = {host: host.main_process("holdfast-controller") for host in controllers}
    command, secret = "holdfast rotate-secret links.secret --from new.secret --reason yearly", "$HOME `id` 'b' \\n & " * 4 + "c\n"
    with cluster.uninterrupted():
        cluster.desk.write("/root/new.secret", "short")
        cluster.desk.type(command).must_be(FAILED, "keeps its old")
        cluster.desk.write("/root/new.secret", secret)
        cluster.desk.do(command)
    for host in controllers:
        expect(host.read("/etc/holdfast/links.secret") == secret, f"{host.address} has the new secret")
        expect(host.main_process("holdfast-controller") != before[host], "its controller was restarted")


# Uninstalling


def a_writable_standby_stops_the_uninstallation(cluster: ShopCluster) -> None:
    began = time.monotonic()
    cluster.home.type("holdfast-agent fence uninstall shop").must_be(FAILED, "still has the fence")
    cluster.servers.sql(cluster.away, "SELECT pg_promote()")
    cluster.desk.type("holdfast uninstall acme --reason trial").must_be(FAILED, "two regions could accept writes")
    expect(all(host.state("holdfast-agent") == "active" for host in cluster.agents), "every agent still runs")
    expect(not any(one.is_taken and one.asked > began for one in writes(cluster.away)), "the promoted server is still fenced")
    cluster.replace(cluster.away)


def a_job_runs_in_the_active_region(cluster: ShopCluster) -> None:
    for host in cluster.serving:
        host.write("/etc/systemd/system/worker.service", "[Service]\nExecStart=sleep infinity\n")
        host.append("/etc/holdfast/agent.yaml", "jobs: {shop: [worker.service]}\n")
        host.do("systemctl reload holdfast-agent")
        wait_for("its condition", host.file("/etc/systemd/system/worker.service.d/holdfast-jobs.conf").exists)
    wait_for("the job", lambda: cluster.home.state("worker") == "active")


def an_interrupted_uninstallation_refuses_no_write(cluster: ShopCluster) -> None:
    backup, uninstall = guide("Stop using Holdfast")
    obstacle = cluster.away.file("/etc/holdfast/agent.yaml.uninstalled/agent.yaml")
    with unnoticed(cluster.active):
        cluster.desk.do(backup)
        obstacle.mkdir(parents=True)
        cluster.desk.type(uninstall).must_be(FAILED, "stopping the controllers", "run this command again")
        shutil.rmtree(obstacle.parent)
        cluster.desk.do(uninstall)
    expect(cluster.servers.sql(cluster.active, "SELECT to_regnamespace('holdfast')", "shop") == "", "the database has no fence")
    expect(not cluster.desk.file("/root/acme/hosts").exists(), "no bundle is left to fence a host again")


def nothing_comes_back_after_reboots(cluster: ShopCluster) -> None:
    for host in *cluster.serving, cluster.witness.first:
        cluster.reboot(host)
    cluster.wait_for_write()
    cluster.away.do("systemctl start worker")
    expect([host.state("worker") for host in cluster.serving] == ["active", "inactive"], "the job runs in the active region only")
    for host in cluster.agents:
        left = host.do("nft list tables; systemctl list-units --no-legend 'holdfast*' --state active,activating")
        expect("holdfast" not in left, f"nothing is left on {host.address}: {left}")


def removing_the_packages_refuses_no_write(cluster: ShopCluster) -> None:
    with cluster.uninterrupted():
        for host in cluster.agents:
            for package in "holdfast-agent", "holdfast-controller":
                host.do("sh -s remove", (DEPLOY / "package.d" / package / "prerm").read_text())


SCENARIOS: dict[str, list[Callable[[ShopCluster], None]]] = {
    "maintenance": [
        three_controllers_guard_the_shop, a_long_deployment_moves_nothing, restarting_postgresql_moves_nothing,
        rebooting_other_hosts_refuses_no_write, the_active_host_is_rebooted_between_two_moves],
    "upgrade": [
        one_controller_guards_the_shop, postgresql_is_upgraded_to_the_next_major_version,
        the_only_controller_and_the_primary_change_their_addresses, the_shop_switches_over],
    "changes": [
        three_controllers_guard_the_shop, the_standby_changes_its_address, one_of_three_controllers_changes_its_address,
        passwords_and_the_dns_key_are_rotated, a_secret_that_needs_restarts_is_rotated, bundles_bring_back_replaced_hosts,
        the_shop_switches_over],
    "two-applications": [
        one_controller_guards_the_shop, a_second_application_is_added, the_standby_changes_its_address, all_passwords_are_rotated,
        bundles_bring_back_replaced_hosts, both_applications_are_ready, an_interrupted_uninstallation_refuses_no_write],
    "uninstall": [
        three_controllers_guard_the_shop, a_writable_standby_stops_the_uninstallation, a_job_runs_in_the_active_region,
        an_interrupted_uninstallation_refuses_no_write, nothing_comes_back_after_reboots, removing_the_packages_refuses_no_write],
    "backups": backups.CLAIMS,
    "standalone-backups": [
        backups.a_standalone_server_becomes_the_primary, backups.the_drill_passes_in_the_standby, a_second_application_is_added,
        all_passwords_are_rotated, backups.removing_the_application_ends_the_archiving],
    "dumps": dumps.CLAIMS,
    **tutorials.TUTORIALS,
}


def main() -> int:
    binaries, work, logs = map(Path, sys.argv[1:4])
    # What systemd-nspawn keeps in /run, and the disks of the hosts, are gone with this process.
    for place in "/run", work:
        run("mount", "-t", "tmpfs", "tmpfs", place)
    make_image(work, binaries)
    cluster = ShopCluster(work)
    try:
        # The tutorials have no write load, and a restore discards writes.
        keeps_writes = sys.argv[4] not in (*tutorials.TUTORIALS, "backups", "standalone-backups", "dumps")
        prove(cluster, SCENARIOS[sys.argv[4]], cluster.expect_one_writer if keeps_writes else lambda: None)
        return 0
    except Failure as failure:
        print(f"deploy/dev/suite operations: {failure}", file=sys.stderr)
        cluster.keep_logs(logs)
        return 1
    finally:
        cluster.close()
        Program.end_all()


if __name__ == "__main__":
    sys.exit(main())
