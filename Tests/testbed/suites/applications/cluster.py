"""The six hosts of clusters/systemd.py with a real application, and its set-up as the guide has it."""

import re
import shutil
import time
from collections.abc import Callable
from pathlib import Path

from testbed.clusters.systemd import DESK, EAST, ROUTER, WEST, WITNESS, Company, Machine, layer, prepare_copies
from testbed.hosts.systemd import Host
from testbed.paths import DEPLOY
from testbed.suites.applications.products import INSTALLED, PASSWORD, Application, Database, Django, Gitea
from testbed.suites.packages.cluster import follow_check
from testbed.support.answer import DONE, expect
from testbed.support.programs import run

DATABASE_CONTAINER, APPLICATION_CONTAINER = "172.18.0.2", "172.18.0.3"
#: Where the application finds its database, in each mode.
MODES = {"tcp": "127.0.0.1", "socket": "/var/run/postgresql", "containers": DATABASE_CONTAINER}
#: All that is added to the plans of `holdfast init`. The times let debug builds share two processors with all the rest.
ADDED = """
detection: {report_every: 2s, silence_after: 8s, confirm: 9s, recover: 10s, lease: {ttl: 15s}, cool_down: 20s}
drills: {there-and-back: {scenario: switchover, every: 365d, window: "Sat 02:00-05:00", stay: 5s}}
"""
#: As Docker Compose wires two containers, with both ports published, and without br_netfilter. Only the network is their own.
CONTAINERS = """#!/bin/sh -e
echo 1 >/proc/sys/net/ipv4/ip_forward
[ ! -e /proc/sys/net/bridge ] || echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables
ip link add compose up type bridge
ip address add 172.18.0.1/16 dev compose
for one in db:{db} app:{app}; do
    name=${{one%:*}}
    ip netns add $name
    ip link add to-$name master compose up type veth peer name eth0 netns $name
    nsenter --net=/run/netns/$name sh -ec "ip link set lo up; ip address add ${{one#*:}}/16 dev eth0; ip link set eth0 up
        ip route add default via 172.18.0.1"
done
nft -f - <<END
table ip docker {{
    chain published {{ iifname compose return; tcp dport 5432 dnat to {db}; tcp dport {port} dnat to {app}; }}
    chain arriving {{ type nat hook prerouting priority -100; fib daddr type local jump published; }}
    chain own {{ type nat hook output priority -100; ip daddr != 127.0.0.0/8 fib daddr type local jump published; }}
    chain leaving {{ type nat hook postrouting priority 100; ip saddr 172.18.0.0/16 oifname != compose masquerade; }}
}}
END
"""
#: "Set up two servers by hand" of postgresql.md, on the host of each server.
SECOND_SERVER = """
settings=/etc/postgresql/15/{cluster}; cd /
printf '%s\\n' "listen_addresses = '*'" 'wal_log_hints = on' 'wal_keep_size = 256MB' >>$settings/postgresql.conf
sed -i '1i local all holdfast scram-sha-256\\nhost all,replication rejoin {other}/32 scram-sha-256\\nhost all holdfast {checker}/32 scram-sha-256\\nhost all all {other}/32 reject\\nhost all all {checker}/32 reject' $settings/pg_hba.conf
if [ {own} = {primary} ]; then
    systemctl restart postgresql@15-{cluster}
    runuser -u postgres -- psql -v ON_ERROR_STOP=1 -p {port} <<END
CREATE ROLE holdfast LOGIN PASSWORD '{password}' IN ROLE pg_monitor;
GRANT EXECUTE ON FUNCTION pg_promote(boolean, integer) TO holdfast;
CREATE ROLE rejoin LOGIN REPLICATION PASSWORD '{password}' IN ROLE pg_checkpoint;
GRANT EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), pg_read_binary_file(text),
  pg_read_binary_file(text, bigint, bigint, boolean) TO rejoin;
END
else
    systemctl stop postgresql@15-{cluster}; mv /var/lib/postgresql/15/{cluster} /var/lib/postgresql/15/empty
    runuser -u postgres -- pg_basebackup -c fast -R -D /var/lib/postgresql/15/{cluster} \\
        -d "host={other} port={port} dbname=postgres user=rejoin password={password}"
    systemctl start postgresql@15-{cluster}
fi
echo "host={other} port={port} dbname=postgres user=rejoin password={password}" | install -m 600 /dev/stdin /etc/holdfast/{cluster}-source.dsn
"""
SECOND_DATABASE = """  {cluster}:
    dsn_file: {cluster}.dsn
    address: {own}
    server:
      application: {name}
      data: /var/lib/postgresql/15/{cluster}
      programs: /usr/lib/postgresql/15/bin
      stop: [systemctl, stop, postgresql@15-{cluster}]
      start: [systemctl, start, postgresql@15-{cluster}]
      source_dsn_file: {cluster}-source.dsn
"""


def wait_for(what: str, is_so: Callable[[], object]) -> None:
    """As long as a plan waits for an application to start."""
    end = time.monotonic() + 300
    while not is_so():
        expect(time.monotonic() < end, f"{what}, within five minutes")
        time.sleep(1)


def make_image(work: Path, binaries: Path) -> None:
    """What the packages would install, with the libraries of Swift that a debug build needs."""
    image = Host(work)
    layer(INSTALLED / "debian", work / "image", image.root)
    for program in "holdfast", "holdfast-agent", "holdfast-controller":
        run("strip", "-o", image.root / "usr/bin" / program, binaries / program)
        for library in map(Path, re.findall(r"=> (/\S*/swift/\S+)", run("ldd", binaries / program))):
            (image.root / library.parent.relative_to("/")).mkdir(parents=True, exist_ok=True)
            shutil.copy(library, image.root / library.relative_to("/"))
    shutil.copy(DEPLOY / "package.d/holdfast-controller/holdfast-etcd", image.root / "usr/bin")
    shutil.copytree(DEPLOY / "systemd", image.root / "usr/lib/systemd/system", dirs_exist_ok=True)
    shutil.copy(DEPLOY / "package.d/holdfast-controller/sysusers", image.root / "usr/lib/sysusers.d/holdfast-controller.conf")
    image.run("sh", "-ec", (DEPLOY / "package.d/holdfast-controller/postinst").read_text(), "postinst", "configure")
    image.run("systemctl", "disable", "postgresql")
    prepare_copies(image)
    run("umount", image.root)


class Testbed(Company):
    def __init__(self, work: Path, name: str, mode: str) -> None:
        super().__init__(work, INSTALLED / "debian", "hosts")
        self.mode, self.serving = mode, [self.east, self.west]
        first = Database("main", 5432, MODES[mode])
        self.applications: list[Application] = [Django(first) if name == "django" else Gitea(first)]
        if name == "both":
            self.applications.append(Django(Database("second", 5433, MODES[mode])))

    # Before Holdfast

    def start_applications(self) -> None:
        self.power_on([application.name for application in self.applications])
        for application in self.applications:
            for host in self.serving:
                application.install(host)
                self.start_database(application, host)
            name = application.name
            self.sql(self.east, application, f"CREATE ROLE {name} LOGIN PASSWORD '{PASSWORD}'", "postgres")
            self.sql(self.east, application, f"CREATE DATABASE {name} OWNER {name} ENCODING UTF8 TEMPLATE template0", "postgres")
            application.create(self.east)
            self.east.run("systemctl", "enable", "--now", name)
            self.log_in(application)
            for path in application.files:
                self.east.run("sh", "-ec", f"tar -c {path} | ssh {WEST[0]} tar -x -C /")

    def log_in(self, application: Application) -> None:
        page = f"http://{EAST[0]}:{application.port}{application.page}"
        wait_for(f"{page} answers", lambda: self.desk.type(f"curl -fs -m 5 {page}").code == DONE)
        application.log_in(EAST[0])

    def start_database(self, application: Application, host: Machine) -> None:
        database = application.database
        unit = f"postgresql@15-{database.cluster}"
        if database.cluster != "main":
            host.run("pg_createcluster", "15", database.cluster, "--port", database.port)
        if self.mode == "containers":
            self.make_containers(host, application, {"db": unit, "app": application.name})
            with (host.root / "etc/postgresql/15/main/postgresql.conf").open("a") as settings:
                settings.write("listen_addresses = '*'\n")
            with (host.root / "etc/postgresql/15/main/pg_hba.conf").open("a") as rules:
                rules.write(f"host {application.name} {application.name} 172.18.0.0/16 scram-sha-256\n")
        host.run("systemctl", "enable", "--now", "postgresql", unit)

    @staticmethod
    def make_containers(host: Machine, application: Application, units: dict[str, str]) -> None:
        host.write("etc/containers.sh", CONTAINERS.format(db=DATABASE_CONTAINER, app=APPLICATION_CONTAINER, port=application.port))
        host.write("etc/systemd/system/containers.service",
                   "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=sh -e /etc/containers.sh\n")
        for container, unit in units.items():
            host.write(f"etc/systemd/system/{unit}.service.d/container.conf", "[Unit]\nRequires=containers.service\n"
                       f"After=containers.service\n[Service]\nNetworkNamespacePath=/run/netns/{container}\n")
        host.run("systemctl", "daemon-reload")

    @staticmethod
    def sql(host: Machine, application: Application, statement: str, database: str | None = None) -> list[str]:
        port, name = application.database.port, database or application.name
        return host.run("runuser", "-u", "postgres", "--", "psql", "-XAt", "-p", port, name, "-c", statement).split()

    # With Holdfast

    def guard(self) -> None:
        first, *others = self.applications
        for host in self.serving:
            host.write("opt/take-over", self.hook_of_guide(first))
            host.run("chmod", "+x", "/opt/take-over")
        self.init(first, "--take-over /opt/take-over")
        if self.mode == "containers":
            self.name_container(first)
        follow_check(self)
        for application in others:
            self.add(application)
        for application in self.applications:
            self.west.run("systemctl", "enable", "--now", application.name)

    def name_container(self, application: Application) -> None:
        """"Unix sockets and containers" of applications.md, once `holdfast check` has named the client on the bridge."""
        def is_named() -> bool:
            view = self.desk.type("holdfast check --output json").view
            if not view["obstacles"] and view.get("next"):
                self.desk.type(view["next"])
            if not view["obstacles"] and view["isGuarded"]:
                # The bundle gives a database without sessions the fence inside PostgreSQL, which would hide a leak of the bridge.
                self.east.run("sh", "-c", f"holdfast-agent fence remove {application.name} || true")
            return f"bypasses the fence in database {application.name}, from {APPLICATION_CONTAINER}" in str(view["obstacles"])

        wait_for("holdfast check names the client that bypasses the fence", is_named)
        for host in self.serving:
            text = host.read("etc/holdfast/agent.yaml")
            host.write("etc/holdfast/agent.yaml", text.replace("{ports:", f"{{addresses: [{DATABASE_CONTAINER}], ports:"))
            host.run("systemctl", "restart", "holdfast-agent")

    @staticmethod
    def hook_of_guide(application: Application) -> str:
        """A container's published port does not answer on localhost."""
        hook = re.findall(r"```sh\n(#!/bin/sh\n# /opt/gitea/take-over.*?)```", (DEPLOY / "guide/applications.md").read_text(), re.DOTALL)[0]
        page = f"$(hostname -I | cut -d ' ' -f 1):{application.port}{application.page}"
        return str(hook).replace("localhost:3000/api/healthz", page).replace("gitea", application.name)

    def init(self, application: Application, options: str) -> None:
        database = application.database
        self.desk.type(
            f"holdfast init acme --application {application.name} --active us-east-1={','.join(EAST)} "
            f"--standby us-west-2={','.join(WEST)} --witness eu-west-1={','.join(WITNESS)} --postgres 15/{database.cluster} "
            f"--writes {database.port} --web {application.port}{application.page} --needs-database --start-time 30s {options} "
            f"--dns {application.name}.example.com --dns-server {DESK} --dns-key dns.key --alerts http://{ROUTER}:9000/"
        ).must_be(DONE)
        plan = next((self.desk.root / "root").glob(f"*/{application.name}.yaml"))
        plan.write_text(plan.read_text() + ADDED)

    def add(self, application: Application) -> None:
        """"Add an application" of operations.md."""
        name, cluster, port = application.name, application.database.cluster, application.database.port
        self.init(application, "--dir /root/second")
        self.desk.type(f"mv second/{name}.yaml acme && rm -r second").must_be(DONE)
        for (own, checker), other in (EAST, WEST[0]), (WEST, EAST[0]):
            facts = {"name": name, "cluster": cluster, "port": port, "own": own, "other": other, "checker": checker}
            self.hosts[own].run("sh", "-ec", SECOND_SERVER.format(primary=EAST[0], password=PASSWORD, **facts))
            fence = f"  {name}: {{ports: [{port}], standbys: [{other}, {checker}]}}\n"
            self.configure(self.hosts[own], application, "/var/run/postgresql", fence, SECOND_DATABASE.format(**facts))
            self.configure(self.hosts[checker], application, own, "", f"  {cluster}: {{dsn_file: {cluster}.dsn}}\n")
        for address in *WEST, *EAST:
            self.hosts[address].run("systemctl", "reload", "holdfast-agent")
        wait_for("the plan is applied", lambda: self.desk.type(f"holdfast plan apply acme/{name}.yaml --reason second").code == DONE)
        self.desk.type(f"holdfast dns adopt {name} public --reason second").must_be(DONE)

    @staticmethod
    def configure(host: Machine, application: Application, server: str, fence: str, database: str) -> None:
        login = f"etc/holdfast/{application.database.cluster}.dsn"
        host.write(login, f"host={server} port={application.database.port} dbname=postgres user=holdfast password={PASSWORD}\n")
        (host.root / login).chmod(0o600)
        text = host.read("etc/holdfast/agent.yaml").replace("\nfences:\n", f"\nfences:\n{fence}")
        host.write("etc/holdfast/agent.yaml", text.replace("\ndatabases:\n", f"\ndatabases:\n{database}"))

    # Faults

    @staticmethod
    def partition() -> None:
        """The active region loses the other two. Clients, which are this process, and DNS still reach it."""
        run("nft", "-f", "-", input="""table inet partition { chain forward { type filter hook forward priority 0;
            iifname region1 oifname { region2, region3 } drop; oifname region1 iifname { region2, region3 } drop; }; }\n""")

    @staticmethod
    def heal() -> None:
        run("nft", "delete", "table", "inet", "partition")

    def keep_logs(self, place: Path) -> None:
        place.mkdir(parents=True)
        if (typed := self.desk.work.parent / "typed.log").exists():
            shutil.copy(typed, place)
        for address, host in self.hosts.items():
            if host.first and host.machine.is_running:
                command = "journalctl --no-pager -o short-iso; cat /var/log/postgresql/* /etc/holdfast/agent.yaml; nft list ruleset"
                (place / f"{address}.log").write_text(host.run("sh", "-c", f"{command}; holdfast journal tail --last 500; true"))
