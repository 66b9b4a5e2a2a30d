"""Follows deploy/guide/start/aws.md. The application and its PostgreSQL servers run on hosts without Holdfast."""

import os
import shutil
import sys
import time
from collections.abc import Callable
from pathlib import Path

from testbed.clients.writes import writes
from testbed.clusters.base import SHOP, SHOP_COMMAND, install_shop
from testbed.hosts.host import Diary, Host
from testbed.hosts.sites import Site, build_router
from testbed.hosts.systemd import Machine
from testbed.paths import BUILD
from testbed.services import postgres
from testbed.suites.applications.cluster import DETECTION, wait_for
from testbed.suites.packages.cluster import pauses, unnoticed
from testbed.suites.stacks.account import Stack, application_network, client, complete_cloudformation, serve
from testbed.suites.stacks.instances import STACK, Instances, make_ami
from testbed.suites.stacks.templates import EAST, WEST, WITNESS
from testbed.support import claims
from testbed.support.answer import DONE, FAILED, USAGE, expect
from testbed.support.claims import prove
from testbed.support.programs import Failure, Program, run
from testbed.support.tutorial import Page

PAGE: Page = Page("aws.md", {"printapp": "shop", "10.1.255.": "10.1.0.", "10.2.255.": "10.2.0."})
PLAN: str = """version: 1
application: shop
objectives: {rto: 1h, rpo: 15m}
regions:
  us-east-1: {role: active, endpoints: {web: "http://10.1.0.40"}}
  us-west-2: {role: standby, endpoints: {web: "http://10.2.0.40"}}
  eu-west-1: {role: witness}
checks:
  web: {uses: http, with: {url: "{{region.endpoints.web}}/"}, critical: true, from: [local, vantage]}
  lag: {uses: postgres.replication, with: {database: main, warn_above: 5m}}
scenarios:
  region-failure:
    when: {region: active, verdict: [failed, unreachable]}
    mode: automatic
    runbook:
      - {id: promote, uses: postgres.promote, with: {region: "{{target}}", database: main}}
""" + DETECTION
AGENT: str = """fences: {shop: {kind: postgres, dsn_file: main.dsn}}
databases: {main: {dsn_file: main.dsn}}
"""
STANDALONE: str = """version: 1
application: shop
objectives: {rto: 1h}
regions: {us-east-1: {role: active}, us-west-2: {role: standby}}
scenarios:
  move: {failover: true, runbook: [{id: start, uses: hook, with: {region: "{{target}}", hook: start}}]}
checks:
  router: {uses: tcp, with: {address: "10.3.0.1:80", allow_refused: true}, critical: true, from: [local, vantage]}
"""


class Desk(Host):
    """The operator's machine is this process's."""

    label, timeout = "desk", 1800

    def file(self, path: str) -> Path:
        return Path(path)

    def shell(self, command: str) -> list[str]:
        return ["bash", "-c", command]


class Team:
    def __init__(self, work: Path, logs: Path) -> None:
        self.work, self.logs, self.desk = work, logs, Desk()
        self.desk.diary = Diary(logs / "typed.log")
        self.sites = [Site[Machine](name, f"region{number}", f"10.{number}.0.0/24") for number, name in enumerate((EAST, WEST, WITNESS), 1)]
        build_router(self.sites)
        self.instances = Instances(work, self.sites, self.desk.diary)
        self.home, self.away = (self.instances.create(region, 40, "application") for region in (EAST, WEST))
        complete_cloudformation()
        serve(self.instances)
        Program([BUILD / "aws/bin/python3", Path(__file__).with_name("cli_server.py")], logs / "cli.log", work)
        wait_for("the AWS CLI", Path("/srv/aws/socket").exists)

    def open_shop(self) -> None:
        servers = postgres.ServerPair(self.home, self.away)
        for host in servers.hosts:
            host.boot()
            servers.set(host, **postgres.REPLICATION)
            servers.allow(host, postgres.SHOP_RULE, "host all,replication all 10.0.0.0/8 scram-sha-256")
            install_shop(host, SHOP)
            host.do(f"systemd-run {SHOP_COMMAND}")
        servers.on(self.home).start()
        servers.create_roles()
        servers.sql(self.home, postgres.SHOP + """RESET ROLE; ALTER ROLE postgres PASSWORD '{{owner}}';
            GRANT EXECUTE ON FUNCTION pg_promote(boolean, integer) TO holdfast;""")
        servers.start_standby()
        self.wait_for_write(self.home)

    def follow_check(self) -> dict[str, str]:
        """Types only what `holdfast check` names, and returns the output of each command."""
        typed: dict[str, str] = {}

        def progress() -> object:
            view = self.desk.type("holdfast check --output json").view
            return None if view["obstacles"] or view.get("next") in typed else view

        while command := claims.wait_for("the next step", progress, seconds=300, pause=1).get("next"):
            if command.endswith(" connect"):
                self.tunnels = Program(command.split(), self.logs / "connect.log", self.work)
                typed[command] = ""
            else:
                typed[command] = self.desk.do(f"exec 2>&1; {command}")
        return typed

    def stack(self, arguments: str) -> str:
        return self.desk.do(f"acme/aws/stack {arguments}")

    def host(self, address: str) -> Machine:
        return self.instances.at(address)[1]

    def wait_until_ready(self) -> str:
        """Returns the output of `holdfast check`."""
        return claims.wait_for("readiness", lambda: (answer := self.desk.type("holdfast check")).code == DONE and answer.text,
                               seconds=300, pause=1)

    @staticmethod
    def wait_for_write(host: Machine) -> None:
        began = time.monotonic()
        wait_for(f"a write on {host.address}", lambda: any(one.is_taken and one.asked > began for one in writes(host)[-5:]))

    def close(self) -> None:
        for host in (one for site in self.sites for one in site.hosts if one.is_running):
            (self.logs / f"{host.address}.log").write_text(host.type("journalctl --no-pager", is_noted=False).text)
            host.power_off()
        Program.end_all()


# The automatic level, in existing VPCs


def the_printed_commands_guard_the_shop(team: Team) -> None:
    team.open_shop()
    team.desk.write("shop.yaml", PLAN)
    team.desk.write("agent.yaml", AGENT)
    team.desk.write("owner.dsn", "host=10.1.0.40 dbname=shop user=postgres password={{owner}}\n")
    PAGE.expect_output("holdfast init", team.desk.do(
        f"holdfast init acme --from shop.yaml --aws automatic --agent {EAST}=agent.yaml --agent {WEST}=agent.yaml "
        f"--network {application_network(EAST, 1)} --network {application_network(WEST, 2)} --network {WITNESS}=10.3.0.0/27"))
    PAGE.expect_output("holdfast render-stack", team.desk.type("holdfast render-stack --dir acme 2>&1").must_be(FAILED).text)
    for host in team.home, team.away:
        team.desk.write(f"acme/files/{host.site.name}/main.dsn", f"host={host.address} dbname=shop user=holdfast password=secret\n")
    began = time.monotonic()
    typed = team.follow_check()
    team.wait_for_write(team.home)
    print(f"   writes waited {[round(one, 1) for one in pauses(team.home, began)]} s", flush=True)
    for command in "acme/aws/stack deploy", "acme/aws/stack fence install shop 10.1.0.5 owner.dsn":
        PAGE.expect_output(command, typed[command])
    PAGE.expect_output("holdfast check", team.wait_until_ready())


def a_crashed_host_comes_back_with_its_state(team: Team) -> None:
    name, host = team.instances.at("10.1.0.5")
    # Creation times, so that a file from the bundle does not pass for a renewed one.
    state = "stat -c '%w %U %n' /etc/holdfast/{renewed/etcd.crt,agent.key} /var/lib/holdfast/etcd/member"
    before = host.run("bash", "-c", state)
    with unnoticed(team.home):
        team.instances.machines.pop(name).power_off()
        client("autoscaling", EAST).terminate_instance_in_auto_scaling_group(InstanceId=name, ShouldDecrementDesiredCapacity=False)
        wait_for("its successor", lambda: len(team.instances.machines) == 6)
        team.host("10.1.0.5").do("until [ -e /var/lib/holdfast-host/done ]; do sleep 1; done; /usr/local/sbin/holdfast-host healthy 300")
        team.wait_until_ready()
    expect(team.host("10.1.0.5").run("bash", "-c", state) == before, "it has the same certificates and data")


def no_host_is_replaced_while_another_is_down(team: Team) -> None:
    team.host("10.3.0.5").do("systemctl stop holdfast-agent")
    team.desk.type("acme/aws/stack replace 10.2.0.5").must_be(FAILED, "10.3.0.5 is not healthy")


def a_wrong_password_reaches_only_one_host(team: Team) -> None:
    file = f"acme/files/{EAST}/main.dsn"
    good = team.desk.read(file)
    with unnoticed(team.home):
        team.desk.write(file, good.replace("secret", "wrong"))
        team.desk.type("acme/aws/stack deploy").must_be(FAILED, "failed on 10.1.0.5")
    expect(team.host("10.1.0.21").do("cat /etc/holdfast/main.dsn") == good, "the other is unchanged")
    team.desk.write(file, good)


def an_upgrade_refuses_no_write(team: Team) -> None:
    agent = team.host("10.1.0.21").main_process("holdfast-agent")
    team.desk.do("cd acme/aws/packages && for file in *.rpm; do mv $file ${file/-1-/-2-}; done")
    with unnoticed(team.home):
        team.stack("deploy")
    expect(team.host("10.1.0.21").main_process("holdfast-agent") != agent, "the agent was restarted")


def a_refused_second_plan_leaves_no_fence(team: Team) -> None:
    server = postgres.DebianServer(team.home)
    server.sql("CREATE DATABASE blog;\n\\connect blog\nCREATE TABLE posts (id int);")
    for source, target in ("owner.dsn", "blog.dsn"), (f"acme/files/{EAST}/main.dsn", f"acme/files/{EAST}/blog.dsn"):
        team.desk.write(target, team.desk.read(source).replace("shop", "blog"))
    # The standby's fence has the wrong database, which shows only after the installation.
    team.desk.write(f"acme/files/{WEST}/blog.dsn", team.desk.read(f"acme/files/{WEST}/main.dsn").replace("shop", "postgres"))
    team.desk.do("sed -i 's/^fences:$/&\\n  blog: {kind: postgres, dsn_file: blog.dsn}/' acme/agents/*.yaml")
    team.desk.write("acme/blog.yaml", PLAN.replace("shop", "blog"))
    team.stack("update 10.1.0.21")
    install = "acme/aws/stack fence install blog 10.1.0.21 blog.dsn"
    team.desk.type(install).must_be(FAILED, "the plan would be refused")
    team.stack("update 10.2.0.21")
    team.desk.type(install).must_be(FAILED, "removed again", "[bad-fence]")
    server.sql("INSERT INTO posts VALUES (1)", "blog")


def a_planned_replacement_refuses_no_write(team: Team) -> None:
    with unnoticed(team.home):
        team.stack("replace 10.1.0.21")


def a_host_with_an_empty_volume_rejoins(team: Team) -> None:
    with unnoticed(team.home):
        team.stack("replace 10.2.0.5 --empty-volume")
        team.wait_until_ready()
    team.host("10.2.0.5").do("test -e /etc/holdfast/etcd-join.env")


def a_partitioned_region_fails_over(team: Team) -> None:
    team.instances.lost.add(EAST)
    team.home.site.cut("drop")
    team.wait_for_write(team.away)
    team.desk.do("holdfast freeze --reason 'the remaining tunnels reach the leader'")
    team.stack("logs 10.2.0.5")
    first = min(one.asked for one in writes(team.away) if one.is_taken)
    expect(not [one for one in writes(team.home) if one.is_taken and one.answered > first], "only one region takes writes")
    team.instances.lost.clear()
    Site.join()


def the_shop_outlives_the_stacks(team: Team) -> None:
    team.desk.type("acme/aws/stack delete acme").must_be(FAILED, "fence remove")
    team.desk.write("owner.dsn", team.desk.read("owner.dsn").replace("10.1.", "10.2."))
    with unnoticed(team.away):
        team.stack("fence remove shop 10.2.0.5 owner.dsn")
        deletion_leaves_no_host_and_no_key(team)


# The monitored level, in new VPCs


def a_standalone_plan_moves_in_with_its_history(team: Team) -> None:
    team.desk.write("shop.yaml", STANDALONE)
    team.desk.write("shop.commands.yaml", "hooks: {start: {command: [./start]}}\n")
    team.desk.write("start", "#!/bin/sh\ntouch started\n", 0o755)
    team.desk.do(f"holdfast run shop.yaml move --source-stopped {EAST} && rm started")
    networks = " ".join(f"--network {site.name}={site.network[0]}/27" for site in team.sites)
    team.desk.do(f"holdfast init acme --from shop.yaml --aws monitored --controller {WITNESS} {networks}")
    team.desk.type("acme/aws/stack deploy").must_be(FAILED, "exactly one holdfast-agent-")
    team.desk.type("acme/aws/stack deploy Hosts=none").must_be(USAGE)
    team.desk.write(f"acme/files/{EAST}/prepare-host", "echo ran >>/opt/prepared\n")
    team.desk.write("acme/files/controllers/pager.key", "key\n")
    team.follow_check()
    team.host("10.3.0.5").do("runuser -u holdfast cat /etc/holdfast/pager.key")


def a_replaced_controller_knows_the_active_region(team: Team) -> None:
    team.stack("replace 10.3.0.5")
    team.wait_until_ready()
    team.desk.do(f"holdfast failover shop --to {EAST} --reason trial")
    team.host("10.1.0.5").do("test -e /etc/holdfast/commands/started")


def a_changed_plan_changes_the_roles_and_restarts_no_agent(team: Team) -> None:
    right = f"{STACK}-A", "cloudwatch:DescribeAlarms", "*"
    expect(not Stack(EAST, STACK).allows(*right), "the role has no spare permissions")
    agent = team.host("10.1.0.5").main_process("holdfast-agent")
    alarm = "checks:\n  alarm: {uses: cloudwatch.alarm, with: {alarm: shop}}\n"
    team.desk.write("acme/shop.yaml", team.desk.read("acme/shop.yaml").replace("checks:\n", alarm))
    team.desk.do("rm acme/files/controllers/pager.key")
    team.stack("deploy")
    expect(Stack(EAST, STACK).allows(*right), "the role follows the plan")
    expect(team.host("10.1.0.5").main_process("holdfast-agent") == agent, "the agent keeps running")
    expect(team.host("10.1.0.5").read("/opt/prepared") == "ran\n", "prepare-host ran once")
    team.host("10.3.0.5").do("test ! -e /etc/holdfast/pager.key")


def another_directory_cannot_take_the_stacks_over(team: Team) -> None:
    team.desk.write("other/shop.yaml", STANDALONE)
    team.desk.do(f"cd other && holdfast init acme --from shop.yaml --aws monitored --controller {WITNESS} && cp ../*.rpm acme/aws/packages")
    for command in "deploy", "delete acme":
        team.desk.type(f"other/acme/aws/stack {command}").must_be(FAILED, "another cluster directory")


def deletion_leaves_no_host_and_no_key(team: Team) -> None:
    team.tunnels.stop()
    wait_for("closed tunnels", lambda: ":1742" not in run("ss", "-ltn"))
    team.stack("delete acme")
    expect(not team.instances.machines, "no instance runs")
    for site in team.sites:
        expect(not client("ssm", site.name).get_parameters_by_path(Path=f"/{STACK}", Recursive=True)["Parameters"], "no key is left")


SCENARIOS: dict[str, list[Callable[[Team], None]]] = {
    "automatic": [
        the_printed_commands_guard_the_shop, a_crashed_host_comes_back_with_its_state, no_host_is_replaced_while_another_is_down,
        a_wrong_password_reaches_only_one_host, an_upgrade_refuses_no_write, a_host_with_an_empty_volume_rejoins,
        a_planned_replacement_refuses_no_write, a_refused_second_plan_leaves_no_fence, a_partitioned_region_fails_over,
        the_shop_outlives_the_stacks],
    "monitored": [
        a_standalone_plan_moves_in_with_its_history, a_replaced_controller_knows_the_active_region,
        a_changed_plan_changes_the_roles_and_restarts_no_agent, another_directory_cannot_take_the_stacks_over,
        deletion_leaves_no_host_and_no_key],
}


def main() -> int:
    work, logs = Path.cwd(), BUILD / "stacks" / sys.argv[2]
    shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True)
    for place in "/run", "/srv", work:
        run("mount", "-t", "tmpfs", "tmpfs", place)
    os.chdir(work)
    os.mkdir("/srv/aws")
    for command, script in ("aws", "cli_client.py"), ("session-manager-plugin", "session_plugin.py"):
        shutil.copy(Path(__file__).with_name(script), work / command)
    make_ami(work, Path(sys.argv[1]))
    team = Team(work, logs)
    try:
        prove(team, SCENARIOS[sys.argv[2]])
        return 0
    except Failure as failure:
        print(f"deploy/dev/suite stacks: {failure}\nthe logs are in {logs}", file=sys.stderr)
        return 1
    finally:
        team.close()


if __name__ == "__main__":
    sys.exit(main())
